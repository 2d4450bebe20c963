import Base
public import Linux

/// Delivers directory changes as events on a loop.
///
/// Linux allows 128 inotify instances per user by default. If none is available, this source
/// instead reports twice a second that anything may have changed.
public final class DirectoryWatchSource: EventSource {
  private let loop: EventLoop
  private let watch: DirectoryWatch?
  private let descriptor: Int32?
  private let handler: ([Change]) -> Void
  private var polling: RepeatingTimer?

  private static let pollingInterval = Duration.milliseconds(500)

  public enum WatchToken: Hashable, Sendable {
    case watched(DirectoryWatch.WatchID)
    case polled(directory: String)
  }

  public struct Change: Hashable, Sendable {
    /// The changed directory, or nil if anything may have changed.
    public let directory: WatchToken?
    public let name: String
  }

  /// The loop retains the source until `close`.
  public init(loop: EventLoop, handler: @escaping ([Change]) -> Void) throws(Errno) {
    self.loop = loop
    self.handler = handler
    do throws(Errno) {
      let watch = try DirectoryWatch()
      descriptor = watch.rawValue
      self.watch = consume watch
    } catch {
      guard error == .tooManyOpenFiles else { throw error }
      descriptor = nil
      watch = nil
    }
    if let descriptor {
      try loop.register(descriptor, .readable, self)
    } else {
      startPolling()
    }
  }

  /// Whether changes are reported late, because the user's inotify instances or watches are
  /// exhausted.
  public var isPolling: Bool { polling != nil }

  private func startPolling() {
    guard polling == nil else { return }
    polling = loop.scheduleRepeating(every: Self.pollingInterval) { [self] in
      handler([Change(directory: nil, name: "")])
    }
  }

  /// Adding a directory again returns the same token. With `writes`, every write and file creation
  /// is reported too.
  public func addWatch(_ directory: String, writes: Bool = false) throws(Errno) -> WatchToken {
    do throws(Errno) {
      if let token = try watch?.add(directory, writes: writes) { return .watched(token) }
    } catch {
      // inotify_add_watch(2) returns this error if the user has no watches left.
      guard error == .noSpace else { throw error }
      startPolling()
    }
    return .polled(directory: directory)
  }

  public func removeWatch(_ token: WatchToken) throws(Errno) {
    if case .watched(let token) = token { try watch?.remove(token) }
  }

  public func close() {
    polling?.cancel()
    polling = nil
    if let descriptor { loop.deregister(descriptor) }
  }

  public func handleReadiness(_ readiness: Epoll.Readiness) {
    do throws(Errno) {
      let changes = try watch?.readChanges() ?? []
      handler(
        changes.map { Change(directory: $0.directory.map(WatchToken.watched), name: $0.name) })
    } catch {
      preconditionFailure("inotify: \(error)")
    }
  }
}
