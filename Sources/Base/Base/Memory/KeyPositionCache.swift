/// Caches the positions of recently used keys in a `KeyTree`, to avoid searching for them again.
///
/// A cached position (a hint) is verified by comparing the key there, so a stale one is harmless.
/// It must be removed before its leaf is freed.
struct KeyPositionCache {
  private struct CachedPosition {
    let leaf: KeyTreeNode
    let position: Int
  }

  /// The table is direct-mapped, and empty while there are no hints.
  private var table: [CachedPosition?] = []

  private static let slotBits: UInt64 = 8

  mutating func record(_ key: UnsafeRawBufferPointer, in leaf: KeyTreeNode, at position: Int) {
    if table.isEmpty { table += repeatElement(nil, count: 1 << Self.slotBits) }
    table[unsafe Self.slot(of: key)] = CachedPosition(leaf: leaf, position: position)
  }

  mutating func removeAll() {
    if !table.isEmpty { table.removeAll(keepingCapacity: true) }
  }

  /// Returns a pointer to the key's value, or nil if there is no valid hint for it.
  func valuePointer(of key: UnsafeRawBufferPointer) -> UnsafeMutablePointer<UInt64>? {
    // Safety: the leaf is alive, and the position is below its count.
    guard !table.isEmpty, let hint = table[unsafe Self.slot(of: key)],
      hint.position < hint.leaf.count,
      unsafe compareBytes(hint.leaf.keys[hint.position].bytes, key) == 0
    else { return nil }
    return unsafe hint.leaf.values + hint.position
  }

  /// Hashes the end of a key, where keys differ most. A collision only loses a hint.
  private static func slot(of key: UnsafeRawBufferPointer) -> Int {
    let end = unsafe abbreviatedKey(key, from: max(0, key.count - 8))
    return Int(truncatingIfNeeded: (end &* 0x9E37_79B9_7F4A_7C15) >> (64 - slotBits))
  }
}
