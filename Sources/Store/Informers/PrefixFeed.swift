public import Base
public import EtcdAPI

/// Drives the informer of a core that follows a single prefix, and numbers its calls and watches.
public struct PrefixFeed: Sendable {
  public private(set) var informer: Informer
  private var random: PRNG
  private var requests: UInt64 = 0

  /// The core learns one of these from each event.
  public enum News: Sendable {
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
  public mutating func start(asking ask: (StoreEffect) -> Void) {
    _ = follow(informer.beginListing(), ask)
  }

  /// Takes an event of the store, or with nil the time alone.
  public mutating func take(_ event: StoreEvent?, now: Instant, asking ask: (StoreEffect) -> Void)
    -> News
  {
    let next =
      switch event {
      case nil: informer.due(now: now)
      case .answered(_, let answer): informer.take(answer, now: now, random: &random)
      case .delivered(_, let delivery): informer.take(delivery, now: now, random: &random)
      }
    return follow(next ?? .changed([]), ask)
  }

  /// Numbers a call. The core may make calls of its own, and keeps their answers to itself.
  public mutating func nextCall() -> StoreCallID {
    requests += 1
    return StoreCallID(requests)
  }

  private mutating func follow(_ next: Informer.Next, _ ask: (StoreEffect) -> Void) -> News {
    switch next {
    case .list(let request): ask(.call(nextCall(), .range(request)))
    case .requestProgress(let watch): ask(.requestProgress(watch))
    case .changed(let changes): return .changed(changes)
    case .pause(let status): return .paused(status)
    case .listed(let values):
      requests += 1
      let watch = StoreWatchID(requests)
      ask(.watch(watch, informer.follow(watch)))
      return .listed(values.map { Informer.Change(key: $0.key, value: $0) })
    }
    return .changed([])
  }
}
