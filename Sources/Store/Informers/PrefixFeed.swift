public import Base
public import EtcdAPI

/// Drives the informer of a core that follows a single prefix, and numbers its calls and watches.
public struct PrefixFeed: Sendable {
  public private(set) var informer: Informer
  private var random: PRNG
  private var lastRequestID: UInt64 = 0

  /// The core learns one of these from each event.
  public enum Update: Sendable {
    /// These are all keys. A later list follows a watch that could not be resumed.
    case listed([Informer.Change])
    /// These keys have changed, which may be none.
    case changed([Informer.Change])
    /// The store refuses for this reason, or with nil does not answer. It will be asked again.
    case paused(EtcdStatus?)
  }

  public init(_ prefix: Bytes, entropy: UInt64) {
    informer = Informer(prefix)
    random = PRNG(seed: entropy)
  }

  /// Asks for the first list.
  public mutating func start(sending send: (StoreEffect) -> Void) {
    _ = perform(informer.startListing(), send)
  }

  /// Takes an event of the store, or with nil the time alone.
  public mutating func handle(
    _ event: StoreEvent?, now: Instant, sending send: (StoreEffect) -> Void
  )
    -> Update
  {
    let next =
      switch event {
      case nil: informer.dueAction(now: now)
      case .completed(_, let result): informer.handle(result, now: now, random: &random)
      case .delivered(_, let delivery): informer.handle(delivery, now: now, random: &random)
      }
    return perform(next ?? .changed([]), send)
  }

  /// Numbers a call. The core may make calls of its own, and keeps their answers to itself.
  public mutating func nextCall() -> StoreCallID {
    lastRequestID += 1
    return StoreCallID(lastRequestID)
  }

  private mutating func perform(_ next: Informer.Action, _ send: (StoreEffect) -> Void) -> Update {
    switch next {
    case .list(let request): send(.call(nextCall(), .range(request)))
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
