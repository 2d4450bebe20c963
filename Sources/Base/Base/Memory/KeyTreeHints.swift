/// Remembers where a `KeyTree` has lately seen some keys, which spares a second way down for them.
///
/// A hint is a guess: the key that stands at its place is compared before it is believed. So it
/// does no harm when entries have moved. It must be forgotten before its leaf is freed.
struct KeyTreeHints {
  private struct Hint {
    let leaf: KeyTreeNode
    let position: Int
  }

  /// The table is direct-mapped, and empty while there are no hints.
  private var table: [Hint?] = []

  /// The table has two to the power of this many slots.
  private static let slotBits: UInt64 = 8

  mutating func record(_ key: UnsafeRawBufferPointer, in leaf: KeyTreeNode, at position: Int) {
    if table.isEmpty { table += repeatElement(nil, count: 1 << Self.slotBits) }
    table[unsafe Self.slot(of: key)] = Hint(leaf: leaf, position: position)
  }

  mutating func removeAll() {
    if !table.isEmpty { table.removeAll(keepingCapacity: true) }
  }

  /// Returns where the key's value is stored, or nil where no hint leads to it.
  func entry(of key: UnsafeRawBufferPointer) -> UnsafeMutablePointer<UInt64>? {
    // Safety: the leaf is alive, and the position is below its count.
    guard !table.isEmpty, let hint = table[unsafe Self.slot(of: key)],
      hint.position < hint.leaf.count,
      unsafe compareBytes(hint.leaf.keys[hint.position].bytes, key) == 0
    else { return nil }
    return unsafe hint.leaf.values + hint.position
  }

  /// Keys differ most at their ends. Those that share a slot only lose a hint.
  private static func slot(of key: UnsafeRawBufferPointer) -> Int {
    let end = unsafe keyHead(key, from: max(0, key.count - 8))
    return Int(truncatingIfNeeded: (end &* 0x9E37_79B9_7F4A_7C15) >> (64 - slotBits))
  }
}
