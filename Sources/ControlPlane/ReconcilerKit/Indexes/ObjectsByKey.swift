import Objects

/// A table of objects by their keys.
///
/// It stores only the hash of each key, because the object contains the key. A dictionary of keys
/// would be four times as large, and would copy a key for each bucket that a lookup probes.
struct ObjectsByKey: Sendable {
  private var byHash: [Int: StoredObject] = [:]
  /// The objects that were inserted while another key with the same hash was in `byHash`.
  private var collisions: [StoreKey: StoredObject] = [:]
  private let hashMask: Int

  /// `hashMask` selects the bits of the hash that are used. Tests clear bits to cause collisions.
  init(hashMask: Int = ~0) {
    self.hashMask = hashMask
  }

  subscript(key: StoreKey) -> StoredObject? {
    if let object = byHash[key.hashValue & hashMask], object.key == key { return object }
    return collisions[key]
  }

  /// Inserts or replaces an object, and returns the previous one.
  mutating func put(_ object: StoredObject) -> StoredObject? {
    let hash = object.key.hashValue & hashMask
    guard let index = byHash.index(forKey: hash) else {
      byHash[hash] = object
      return collisions.isEmpty ? nil : collisions.removeValue(forKey: object.key)
    }
    let old = byHash.values[index]
    guard old.key == object.key else { return collisions.updateValue(object, forKey: object.key) }
    byHash.values[index] = object
    return old
  }

  mutating func remove(_ key: StoreKey) -> StoredObject? {
    guard let index = byHash.index(forKey: key.hashValue & hashMask),
      byHash.values[index].key == key
    else { return collisions.removeValue(forKey: key) }
    return byHash.remove(at: index).value
  }
}
