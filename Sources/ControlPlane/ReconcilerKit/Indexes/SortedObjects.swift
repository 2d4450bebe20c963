import Base
import Objects

/// A list of objects sorted by key.
struct SortedObjects: Sendable {
  private(set) var items: [StoredObject] = []

  mutating func put(_ object: StoredObject) {
    let index = lowerBound(of: object.keyBytes)
    if index < items.count, items[index].keyBytes == object.keyBytes {
      items[index] = object
    } else {
      items.insert(object, at: index)
    }
  }

  mutating func remove(_ key: Bytes) {
    let index = lowerBound(of: key)
    if index < items.count, items[index].keyBytes == key { items.remove(at: index) }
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
