import Base
import Objects

/// The parameters of a watch.
public struct WatchParameters: Sendable {
  let scope: ListWatchScope
  let representation: ResponseFormat
  let start: StartPosition
  let allowsBookmarks: Bool
  /// The watch ends after this time, and its client starts a new one.
  let lifetime: Duration
  let mayReplayEarlierVersions: Bool
  var warnings: [String] = []

  enum StartPosition: Equatable, Sendable {
    /// All existing objects as ADDED events, followed by a bookmark if `marksEnd` is true.
    case objects(marksEnd: Bool)
    case now
    case after(Int64)
  }
}

extension ReadHandler {
  /// Without `timeoutSeconds`, a watch lasts 30 to 60 minutes, so that watches do not all end
  /// together (kube-apiserver --min-request-timeout).
  private static let lifetimeSecondsMin: Int64 = 1800
  /// The maximum lifetime: one year.
  private static let lifetimeSecondsMax: Int64 = 31_536_000

  static func handleWatch(
    _ scope: ListWatchScope, _ options: ListOptions, _ exchange: inout RequestState,
    _ serving: ServerContext
  ) throws(APIStatus) -> HandlerAction {
    let representation = try ResponseFormat(exchange, of: .watch)
    switch options.revision {
    case .at(let revision) where options.sendsInitialEvents == true:
      if let verdict = try waitForRevision(revision, exchange, serving) { return verdict }
    case .latest: guard exchange.isFresh else { return .refresh }
    case .any, .at: guard serving.isReady else { return .refresh }
    }
    let start: WatchParameters.StartPosition =
      switch (options.sendsInitialEvents, options.revision) {
      case (true, _): .objects(marksEnd: options.allowsBookmarks)
      case (_, .at(let revision)): .after(revision)
      case (false, _): .now
      case (nil, _): .objects(marksEnd: false)
      }
    let jitter = Int64(exchange.id.number &* 2_654_435_761 % UInt64(lifetimeSecondsMin))
    let requestedSeconds = options.timeoutSeconds.flatMap { $0 > 0 ? $0 : nil }
    let seconds = min(requestedSeconds ?? lifetimeSecondsMin + jitter, lifetimeSecondsMax)
    return .watch(
      WatchParameters(
        scope: scope, representation: representation, start: start,
        allowsBookmarks: options.allowsBookmarks, lifetime: .seconds(seconds),
        mayReplayEarlierVersions: !EarlierSecretAccess.isDenied(for: scope, exchange.user, serving))
    )
  }
}
