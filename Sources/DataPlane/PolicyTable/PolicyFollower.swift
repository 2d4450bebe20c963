import Base
import EtcdAPI
import Informers
import JSON
import NetworkPolicies
import NetworkRecords

/// Follows the keys under `/network/policy/`. A later list arrives as the changes that it means.
struct PolicyFollower: Sendable {
  private var informer = Informer(PolicyKey.prefix)
  private var known: Set<PolicyKey> = []
  private var random: PRNG
  /// It numbers calls and watches. Only one of either is under way at a time.
  private var requests: UInt64 = 0
  private(set) var isListed = false

  init(entropy: UInt64) {
    random = PRNG(seed: entropy)
  }

  var nextDue: Instant? { informer.nextDue }

  mutating func start(_ effects: inout [PolicyCore.Effect]) {
    _ = follow(informer.beginListing(), &effects)
  }

  /// Takes an event of the store, or with nil the time alone. Returns the records that changed.
  mutating func take(
    _ event: StoreEvent?, now: Instant, _ effects: inout [PolicyCore.Effect]
  ) -> [PolicyRecord] {
    let next =
      switch event {
      case nil: informer.due(now: now)
      case .answered(_, let answer): informer.take(answer, now: now, random: &random)
      case .delivered(_, let delivery): informer.take(delivery, now: now, random: &random)
      }
    return follow(next, &effects)
  }

  private mutating func follow(
    _ next: Informer.Next?, _ effects: inout [PolicyCore.Effect]
  ) -> [PolicyRecord] {
    switch next {
    case nil: break
    case .list(let request):
      requests += 1
      effects.append(.store(.call(StoreCallID(requests), .range(request))))
    case .listed(let values):
      requests += 1
      let watch = StoreWatchID(requests)
      effects.append(.store(.watch(watch, informer.follow(watch))))
      let former = exchange(&known, with: [])
      let records = values.compactMap { record(at: $0.key, $0.value) }
      isListed = true
      return records + former.subtracting(known).map { PolicyRecord($0, value: nil) }
    case .changed(let changes): return changes.compactMap { record(at: $0.key, $0.value?.value) }
    case .requestProgress(let watch): effects.append(.store(.requestProgress(watch)))
    // The agent's own session tells that the store is away.
    case .pause: break
    }
    return []
  }

  /// A value that is no JSON counts as removed, so that all nodes agree whenever they started.
  private mutating func record(at bytes: Bytes, _ value: Bytes?) -> PolicyRecord? {
    guard let key = PolicyKey(bytes) else { return nil }
    var json: JSONObject?
    do { if let value { json = try JSONValue(parsing: value).object } } catch { json = nil }
    if json == nil { known.remove(key) } else { known.insert(key) }
    return PolicyRecord(key, value: json)
  }
}
