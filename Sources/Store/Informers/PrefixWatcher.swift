public import Base
public import EtcdAPI

/// Runs the informer of a state machine that watches a single prefix, and assigns IDs to the
/// informer's calls and watches.
public struct PrefixWatcher: Sendable {
  public private(set) var informer: Informer
  private var random: PRNG
  private var lastRequestID: UInt64 = 0

  public enum Update: Sendable {
    /// A complete list of the keys. It is delivered again whenever the watch cannot be resumed.
    case listed([Informer.Change])
    /// The keys that have changed; possibly none.
    case changed([Informer.Change])
    /// The store rejected the request with this status, or did not respond if it is nil. The
    /// request will be retried.
    case paused(EtcdStatus?)
  }

  public init(_ prefix: Bytes, entropy: UInt64) {
    informer = Informer(prefix)
    random = PRNG(seed: entropy)
  }

  public mutating func start(sending send: (StoreEffect) -> Void) {
    _ = perform(informer.startListing(), send)
  }

  /// Handles a store event, or only the passage of time if `event` is nil.
  public mutating func handle(
    _ event: StoreEvent?, now: Instant, sending send: (StoreEffect) -> Void
  ) -> Update {
    let next =
      switch event {
      case nil: informer.dueAction(now: now)
      case .completed(_, let result): informer.handle(result, now: now, random: &random)
      case .delivered(_, let delivery): informer.handle(delivery, now: now, random: &random)
      }
    return perform(next ?? .changed([]), send)
  }

  /// Returns a new call ID. The caller may use it for its own calls, but must not pass their
  /// results to `handle`.
  public mutating func nextCallID() -> StoreCallID {
    lastRequestID += 1
    return StoreCallID(lastRequestID)
  }

  private mutating func perform(_ next: Informer.Action, _ send: (StoreEffect) -> Void) -> Update {
    switch next {
    case .list(let request): send(.call(nextCallID(), .range(request)))
    case .requestProgress(let watch): send(.requestProgress(watch))
    case .changed(let changes): return .changed(changes)
    case .pause(let status): return .paused(status)
    case .listed(let values):
      lastRequestID += 1
      let watch = StoreWatchID(lastRequestID)
      send(.watch(watch, informer.startWatch(watch)))
      return .listed(values.map { Informer.Change(key: $0.key, value: $0) })
    }
    return .changed([])
  }
}
