import Base
import EtcdAPI
import Informers

/// A local copy of the keys under one prefix, indexed without the prefix.
struct PrefixCache {
  struct Entry: Equatable {
    let value: Bytes
    let createRevision: Int64
    let modRevision: Int64
  }

  struct Change {
    let key: Bytes
    let existed: Bool
    let entry: Entry?
  }

  var informer: Informer
  private(set) var entries: [Bytes: Entry] = [:]

  init(_ prefix: Bytes) {
    informer = Informer(prefix)
  }

  /// Applies a complete list and returns its differences from the previous contents, in key order.
  mutating func replace(with list: [KeyValue]) -> [Change] {
    let listed = Set(list.map { $0.key.dropFirst(informer.prefix.count) })
    let deleted = entries.keys.filter { !listed.contains($0) }.sorted()
    return deleted.compactMap { set($0, nil) } + list.compactMap { applyWatchEvent($0.key, $0) }
  }

  /// Returns nil if the cache already had that state.
  mutating func applyWatchEvent(_ fullKey: Bytes, _ value: KeyValue?) -> Change? {
    // Copy the key and value, because slices would keep the whole watch response in memory.
    let entry = value.map {
      Entry(
        value: Bytes($0.value.array), createRevision: $0.createRevision,
        modRevision: $0.modRevision)
    }
    return set(Bytes(fullKey.dropFirst(informer.prefix.count).array), entry)
  }

  private mutating func set(_ key: Bytes, _ entry: Entry?) -> Change? {
    let old = entries[key]
    guard old != entry else { return nil }
    entries[key] = entry
    return Change(key: key, existed: old != nil, entry: entry)
  }
}
