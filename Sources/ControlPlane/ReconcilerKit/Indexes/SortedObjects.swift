import Base
import Objects

/// A list of objects sorted by key.
struct SortedObjects: Sendable {
  private(set) var items: [StoredObject] = []

  /// The length up to which comparing all references is faster than a binary search, which reads
  /// an object and its key in each iteration.
  private static let scannedItemsMax = 512

  /// Inserts or replaces an object. `old` is the cache's previous object with the same key, which
  /// need not be in this list.
  mutating func put(_ object: StoredObject, replacing old: StoredObject?) {
    if let old, let index = indexInShortList(of: old) {
      items[index] = object
      return
    }
    let index = lowerBound(of: object.keyBytes)
    if index < items.count, items[index].keyBytes == object.keyBytes {
      items[index] = object
    } else {
      items.insert(object, at: index)
    }
  }

  /// Removes the object that has the same key as this one.
  mutating func remove(_ object: StoredObject) {
    let index = indexInShortList(of: object) ?? lowerBound(of: object.keyBytes)
    if index < items.count, items[index].keyBytes == object.keyBytes { items.remove(at: index) }
  }

  /// Returns the index of this instance, or nil if it is absent or the list is too long to scan.
  private func indexInShortList(of object: StoredObject) -> Int? {
    items.count <= Self.scannedItemsMax ? items.firstIndex { $0 === object } : nil
  }

  /// Returns the objects whose key has the prefix. No key contains the byte 0xFF.
  func objects(withPrefix prefix: Bytes) -> ArraySlice<StoredObject> {
    items[lowerBound(of: prefix)..<lowerBound(of: Bytes(prefix.array + [0xFF]))]
  }

  /// Returns the objects of several lists in key order. The lists' key ranges must not overlap.
  static func joined(_ lists: some Sequence<SortedObjects>) -> ArraySlice<StoredObject> {
    lists.filter { !$0.items.isEmpty }.sorted { $0.items[0].keyBytes < $1.items[0].keyBytes }
      .flatMap(\.items)[...]
  }

  /// Returns the index of the first key that is not less than this one.
  private func lowerBound(of key: Bytes) -> Int {
    if let last = items.last, last.keyBytes < key { return items.count }
    var low = 0
    var high = items.count
    while low < high {
      let middle = (low + high) / 2
      if items[middle].keyBytes < key { low = middle + 1 } else { high = middle }
    }
    return low
  }
}
