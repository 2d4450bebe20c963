import Base
import EtcdAPI
import Informers
import JSON
import NetworkModel
import Objects

/// Follows the keys under `/network/policy/`. A later list arrives as the changes that it means.
struct PolicyFollower: Sendable {
  private var feed: PrefixFeed
  private var known: Set<PolicyKey> = []
  private(set) var isListed = false

  init(entropy: UInt64) {
    feed = PrefixFeed(PolicyKey.prefix, entropy: entropy)
  }

  var nextDue: Instant? { feed.informer.nextDue }

  mutating func start(_ effects: inout [PolicyCore.Effect]) {
    feed.start { effects.append(.store($0)) }
  }

  /// Takes an event of the store, or with nil the time alone. Returns the records that changed.
  mutating func take(
    _ event: StoreEvent?, now: Instant, _ effects: inout [PolicyCore.Effect]
  ) -> [PolicyRecord] {
    switch feed.take(event, now: now, asking: { effects.append(.store($0)) }) {
    case .listed(let values):
      let former = exchange(&known, with: [])
      let records = values.compactMap { record(at: $0.key, $0.value?.value) }
      isListed = true
      return records + former.subtracting(known).map { PolicyRecord($0, value: nil) }
    case .changed(let changes): return changes.compactMap { record(at: $0.key, $0.value?.value) }
    // The agent's own session tells that the store is away.
    case .paused: return []
    }
  }

  /// A value that is no JSON counts as removed, so that all nodes agree whenever they started.
  private mutating func record(at bytes: Bytes, _ value: Bytes?) -> PolicyRecord? {
    guard let key = PolicyKey(bytes) else { return nil }
    let json = value.flatMap { try? JSONValue(parsing: $0).object }
    if json == nil { known.remove(key) } else { known.insert(key) }
    return PolicyRecord(key, value: json)
  }
}
