import Base
import EtcdAPI
import Informers
import JSON
import NetworkModel
import Objects

/// Watches the keys under `/network/policy/`. A relist is delivered as the equivalent changes.
struct PolicyWatcher: Sendable {
  private var prefixWatcher: PrefixWatcher
  private var known: Set<NetworkPolicyKey> = []
  /// The policies and namespaces for the disk cache. Pods are omitted, because their addresses may
  /// belong to other pods after a reboot, and omitting them can only deny more traffic.
  private var cached: [Bytes: Bytes] = [:]
  private var isCacheOutdated = false
  private(set) var isListed = false

  init(entropy: UInt64) {
    prefixWatcher = PrefixWatcher(NetworkPolicyKey.prefix, entropy: entropy)
  }

  var nextDue: Instant? { prefixWatcher.informer.nextDue }

  mutating func start(_ effects: inout [PolicyCore.Effect]) {
    prefixWatcher.start { effects.append(.store($0)) }
  }

  /// Handles a store event, or a timer tick if `event` is nil. Returns the records that changed.
  mutating func handle(
    _ event: StoreEvent?, now: Instant, _ effects: inout [PolicyCore.Effect]
  ) -> [PolicyRecord] {
    switch prefixWatcher.handle(event, now: now, sending: { effects.append(.store($0)) }) {
    case .listed(let values):
      let previous = exchange(&known, with: [])
      let records = values.compactMap { decodeRecord(at: $0.key, $0.value?.value) }
      if !isListed { isCacheOutdated = true }
      isListed = true
      return records + previous.subtracting(known).compactMap { decodeRecord(at: $0.bytes, nil) }
    case .changed(let changes):
      return changes.compactMap { decodeRecord(at: $0.key, $0.value?.value) }
    // Do not log this, because the agent's own session already reports that the store is
    // unavailable.
    case .paused: return []
    }
  }

  /// A value that is not valid JSON is treated as deleted, so that all nodes agree regardless of
  /// when they started.
  private mutating func decodeRecord(at bytes: Bytes, _ value: Bytes?) -> PolicyRecord? {
    guard let key = NetworkPolicyKey(bytes) else { return nil }
    let json = value.flatMap { try? JSONValue(parsing: $0).object }
    if json == nil { known.remove(key) } else { known.insert(key) }
    if case .pod = key { return PolicyRecord(key, value: json) }
    let cachedValue = json == nil ? nil : value
    if exchange(&cached[bytes], with: cachedValue) != cachedValue { isCacheOutdated = true }
    return PolicyRecord(key, value: json)
  }

  /// Returns the records in a disk cache. They apply until the first list from the store.
  mutating func restore(from file: CacheFile) -> [PolicyRecord] {
    defer { isCacheOutdated = false }
    return file.entries.sorted { $0.key < $1.key }.compactMap { decodeRecord(at: $0.key, $0.value) }
  }

  /// Returns the new contents of the disk cache, if they have changed.
  mutating func takeCacheUpdate() -> [Bytes: Bytes]? {
    exchange(&isCacheOutdated, with: false) ? cached : nil
  }
}
