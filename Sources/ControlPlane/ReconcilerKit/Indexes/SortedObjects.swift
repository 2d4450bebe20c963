import Base
import Objects

/// Objects in the order of their keys.
struct SortedObjects: Sendable {
  private(set) var items: [StoredObject] = []
  private var keys: [Bytes] = []

  /// `key` is the object's key as bytes, which the caller has already computed.
  mutating func put(_ object: StoredObject, _ key: Bytes) {
    let place = place(of: key)
    if place < keys.count, keys[place] == key {
      items[place] = object
    } else {
      items.insert(object, at: place)
      keys.insert(key, at: place)
    }
  }

  mutating func remove(_ key: Bytes) {
    let place = place(of: key)
    guard place < keys.count, keys[place] == key else { return }
    items.remove(at: place)
    keys.remove(at: place)
  }

  /// Returns the objects whose key has the prefix. No key contains the byte 0xFF.
  func range(below prefix: Bytes) -> ArraySlice<StoredObject> {
    items[place(of: prefix)..<place(of: Bytes(prefix.array + [0xFF]))]
  }

  /// Returns the index of the first key that is not less than this one.
  private func place(of key: Bytes) -> Int {
    if let last = keys.last, last < key { return keys.count }
    var low = 0
    var high = keys.count
    while low < high {
      let middle = (low + high) / 2
      if keys[middle] < key { low = middle + 1 } else { high = middle }
    }
    return low
  }
}
