/// A key of an `IntegerMap`. Its 64-bit `word` is used for hashing, and should differ for most
/// keys.
public protocol IntegerKey: Equatable {
  var word: UInt64 { get }
}

extension UInt32: IntegerKey {
  @inlinable public var word: UInt64 { UInt64(self) }
}

extension UInt64: IntegerKey {
  @inlinable public var word: UInt64 { self }
}

/// A dictionary for short-lived, per-request keys, for which `Dictionary` spends most of its time
/// hashing. The hash is seeded for each process, so peers cannot force collisions.
public struct IntegerMap<Key: IntegerKey, Value> {
  /// The order of the keys depends only on the sequence of calls, not on the seed.
  @inlinable public var keys: [Key] { storedKeys }
  @usableFromInline var storedKeys: [Key] = []
  @usableFromInline var values: [Value] = []
  /// Open addressing with linear probing: a slot holds an entry's index, or -1. The count of slots
  /// is a power of two, and at most half of them are used.
  @usableFromInline var slots: [Int32] = [-1, -1, -1, -1]
  @usableFromInline let seed = UInt64(truncatingIfNeeded: 0.hashValue)

  public init() {}

  @inlinable public var count: Int { storedKeys.count }

  /// Returns the index of a key's entry, which is valid until any key is removed.
  @inlinable
  public func index(forKey key: Key) -> Int? {
    let index = slots[slot(of: key)]
    return index < 0 ? nil : Int(index)
  }

  @inlinable
  public subscript(at index: Int) -> Value {
    _read { yield values[index] }
    _modify { yield &values[index] }
  }

  @inlinable
  public subscript(key: Key) -> Value? {
    get { index(forKey: key).map { values[$0] } }
    set {
      if let newValue {
        _ = updateValue(newValue, forKey: key)
      } else {
        _ = removeValue(forKey: key)
      }
    }
  }

  @inlinable
  public mutating func updateValue(_ value: Value, forKey key: Key) -> Value? {
    let slot = slot(of: key)
    guard slots[slot] < 0 else {
      var value = value
      swap(&values[Int(slots[slot])], &value)
      return value
    }
    slots[slot] = Int32(count)
    storedKeys.append(key)
    values.append(value)
    if 2 * count > slots.count { grow() }
    return nil
  }

  @inlinable
  public mutating func removeValue(forKey key: Key) -> Value? {
    let own = slot(of: key)
    let (index, last) = (Int(slots[own]), count - 1)
    guard index >= 0 else { return nil }
    if index < last {
      slots[slot(of: storedKeys[last])] = Int32(index)
      storedKeys.swapAt(index, last)
      values.swapAt(index, last)
    }
    clearSlot(own)
    storedKeys.removeLast()
    return values.removeLast()
  }

  @inlinable func initialSlot(of key: Key) -> Int {
    let mixed = (key.word ^ seed) &* 0x9E37_79B9_7F4A_7C15
    let hash = ((mixed ^ (mixed >> 32)) &* 0xD6E8_FEB8_6659_FD93) >> 32
    return Int(hash) & (slots.count - 1)
  }

  /// Returns the slot that contains the key, or else the free slot for it.
  @inlinable
  func slot(of key: Key) -> Int {
    var slot = initialSlot(of: key)
    while slots[slot] >= 0, storedKeys[Int(slots[slot])] != key {
      slot = (slot + 1) & (slots.count - 1)
    }
    return slot
  }

  /// Empties a slot, and moves later entries back so that lookups do not stop at the empty slot
  /// (Knuth 6.4, algorithm R).
  @inlinable mutating func clearSlot(_ slot: Int) {
    let mask = slots.count - 1
    var (gap, next) = (slot, (slot + 1) & mask)
    while slots[next] >= 0 {
      if (next - initialSlot(of: storedKeys[Int(slots[next])])) & mask >= (next - gap) & mask {
        slots[gap] = slots[next]
        gap = next
      }
      next = (next + 1) & mask
    }
    slots[gap] = -1
  }

  @inlinable
  mutating func grow() {
    slots = Array(repeating: -1, count: 2 * slots.count)
    for index in storedKeys.indices { slots[slot(of: storedKeys[index])] = Int32(index) }
  }
}

extension IntegerMap: Sendable where Key: Sendable, Value: Sendable {}
