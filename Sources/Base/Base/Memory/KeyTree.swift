/// A B+tree from keys to 63-bit values with order statistics: counting the entries before a key
/// takes O(log n).
///
/// An entry with `KeyTree.uncounted` set in its value is present but not counted (a deleted key
/// whose history is still readable). Keys are ordered lexicographically by unsigned bytes. It costs
/// about 90 bytes in addition to the key's own bytes, and one cache miss per level.
public struct KeyTree: ~Copyable {
  /// Bit 63 of a value, which marks the entry as not counted.
  public static let uncounted = KeyTreeNode.uncounted

  private var slab = SlabAllocator()
  private var root: KeyTreeNode
  /// The number of entries, counted or not.
  public private(set) var count = 0
  /// Incremented on every structural change, which invalidates earlier cursors.
  private var generation: UInt64 = 0
  private var positionCache = KeyPositionCache()

  public init() {
    root = KeyTreeNode(leaf: true, in: &slab)
  }

  public var countedTotal: Int { root.counted }
  /// The bytes of memory that the tree has used, including freed blocks.
  public var bytesUsed: Int { slab.bytesUsed }

  /// A position in the tree, and the position at which to stop. It is invalid once the tree
  /// changes.
  public struct Cursor {
    fileprivate var leaf: KeyTreeNode?
    fileprivate var position: Int
    fileprivate let endLeaf: KeyTreeNode?
    fileprivate let endPosition: Int
    fileprivate let generation: UInt64
  }

  public func find(_ key: Bytes) -> UInt64? {
    // Safety: the key's bytes are borrowed for the search.
    unsafe key.withUnsafeBytes { key in
      if let entry = unsafe positionCache.valuePointer(of: key) { return unsafe entry.pointee }
      let leaf = unsafe leaf(for: key)
      let bound = unsafe leaf.lowerBound(key)
      return bound.found ? unsafe leaf.values[bound.position] : nil
    }
  }

  /// Prefetches the memory that `find` and `set` will read for these keys, caches their likely
  /// positions, and returns the values at those positions.
  public mutating func prefetch(_ keys: [Bytes], by prefetch: inout MemoryPrefetcher) -> [UInt64] {
    var (depth, node) = (0, root)
    while !node.isLeaf { (depth, node) = (depth + 1, node.child(0)) }
    // Safety: the keys' bytes are borrowed for the search. Addresses lie within nodes of this tree,
    // or at the keys of positions below their counts.
    let leaves = keys.indices.map { [root] index in
      let leaf = unsafe keys[index].withUnsafeBytes { key in
        var node = root
        for _ in 0..<depth { node = unsafe node.child(node.estimatedChildPosition(key)) }
        return node
      }
      unsafe prefetch.addRange(leaf.raw, bytes: 8 * KeyTreeNode.capacity)
      return leaf
    }
    prefetch.loadIntoCache()
    var entries: [(leaf: KeyTreeNode, position: Int)] = []
    entries.reserveCapacity(keys.count)
    for (index, leaf) in leaves.enumerated() {
      unsafe keys[index].withUnsafeBytes { key in
        guard let position = unsafe leaf.estimatedPosition(key) else { return }
        unsafe positionCache.record(key, in: leaf, at: position)
        entries.append((leaf, position))
        unsafe prefetch.addRange(leaf.keys + position, bytes: 1)
        unsafe prefetch.addRange(leaf.values + position, bytes: 1)
      }
    }
    prefetch.loadIntoCache()
    return entries.map { leaf, position in
      unsafe prefetch.addRange(leaf.keys[position].raw, bytes: 1)
      return unsafe leaf.values[position]
    }
  }

  /// Sets the value of `key`, and returns its previous value, or nil for a new key.
  public mutating func set(_ key: Bytes, to value: UInt64) -> UInt64? {
    // Safety: the key's bytes are borrowed for the insertion, which copies them.
    unsafe key.withUnsafeBytes { unsafe set(unsafe: $0, to: value) }
  }

  /// Like `set(_:to:)`, for a key that is a range of `memory`, without a temporary copy.
  public mutating func set(_ key: Range<Int>, of memory: AppendOnlyBuffer, to value: UInt64)
    -> UInt64?
  {
    precondition(key.lowerBound >= 0 && key.upperBound <= memory.count, "read past the end")
    defer { extendLifetime(memory) }
    // Safety: checked above, and the insertion copies the bytes.
    return unsafe set(
      unsafe: UnsafeRawBufferPointer(start: memory.base + key.lowerBound, count: key.count),
      to: value)
  }

  private mutating func set(unsafe key: UnsafeRawBufferPointer, to value: UInt64) -> UInt64? {
    // Update the value in place if its `uncounted` bit stays the same, because no count changes.
    if let entry = unsafe positionCache.valuePointer(of: key),
      unsafe (entry.pointee ^ value) & Self.uncounted == 0
    {
      defer { unsafe entry.pointee = value }
      return unsafe entry.pointee
    }
    var change = UpsertState(value: value)
    if let split = unsafe set(key, &change, below: root) { growRoot(split) }
    if change.previous == nil {
      count += 1
      generation += 1
    }
    return change.previous
  }

  public mutating func remove(_ key: Bytes) -> UInt64? {
    // Safety: the key's bytes are borrowed for the removal.
    let removed = unsafe key.withUnsafeBytes { unsafe remove($0, below: root) }
    guard let removed else { return nil }
    while !root.isLeaf && root.count == 1 {
      let child = root.child(0)
      // Safety: the old root is unreachable now.
      unsafe slab.deallocate(root.raw, KeyTreeNode.innerBytes)
      root = child
    }
    count -= 1
    generation += 1
    positionCache.removeAll()
    return removed
  }

  public func countEntriesBefore(_ key: Bytes) -> Int {
    // Safety: the key's bytes are borrowed for the search.
    unsafe key.withUnsafeBytes { key in
      var node = root
      var sum = 0
      while !node.isLeaf {
        let position = unsafe node.childPosition(key)
        for left in 0..<position { sum += unsafe node.counts[left] }
        node = node.child(position)
      }
      let end = unsafe node.lowerBound(key).position
      for position in 0..<end where unsafe node.values[position] & KeyTree.uncounted == 0 {
        sum += 1
      }
      return sum
    }
  }

  /// Returns the number of counted entries in `start..<end`. A nil `end` is unbounded.
  public func countEntries(from start: Bytes, to end: Bytes?) -> Int {
    guard let end else { return countedTotal - countEntriesBefore(start) }
    return start < end ? countEntriesBefore(end) - countEntriesBefore(start) : 0
  }

  /// Returns a cursor before the first key of `start..<end`. A nil `end` is unbounded.
  public func cursor(from start: Bytes, to end: Bytes?) -> Cursor {
    if let end, !(start < end) {
      return Cursor(leaf: nil, position: 0, endLeaf: nil, endPosition: 0, generation: generation)
    }
    let (leaf, position) = leafAndPosition(start)
    let stop = end.map { leafAndPosition($0) }
    return Cursor(
      leaf: leaf, position: position, endLeaf: stop?.leaf, endPosition: stop?.position ?? 0,
      generation: generation)
  }

  /// Appends up to `limit` values in key order. Returns false when no entries remain.
  public func readValues(
    _ cursor: inout Cursor, limit: Int, countedOnly: Bool, into values: inout [UInt64]
  ) -> Bool {
    precondition(cursor.generation == generation, "the tree changed under a cursor")
    var left = limit
    while let leaf = cursor.leaf {
      let isLast = leaf == cursor.endLeaf
      let end = isLast ? cursor.endPosition : leaf.count
      if !(countedOnly && leaf.counted == 0) {
        while cursor.position < end {
          if left == 0 { return true }
          // Safety: `end` is at most the leaf's count.
          let value = unsafe leaf.values[cursor.position]
          cursor.position += 1
          if countedOnly && value & KeyTree.uncounted != 0 { continue }
          values.append(value)
          left -= 1
        }
      }
      cursor.leaf = isLast ? nil : leaf.next
      cursor.position = 0
    }
    return false
  }

  /// Returns a copy of the cursor's next key after `readValues` returned true, or nil at the end.
  public func key(at cursor: Cursor) -> Bytes? {
    precondition(cursor.generation == generation, "the tree changed under a cursor")
    guard let leaf = cursor.leaf, cursor.position < leaf.count else { return nil }
    // Safety: the position is below the leaf's count; the array copies the key.
    return unsafe Bytes(Array(leaf.keys[cursor.position].bytes))
  }

  private func leaf(for key: UnsafeRawBufferPointer) -> KeyTreeNode {
    var node = root
    while !node.isLeaf { node = unsafe node.child(node.childPosition(key)) }
    return node
  }

  private func leafAndPosition(_ key: Bytes) -> (leaf: KeyTreeNode, position: Int) {
    // Safety: the key's bytes are borrowed for the search.
    unsafe key.withUnsafeBytes { key in
      let leaf = unsafe leaf(for: key)
      return unsafe (leaf, leaf.lowerBound(key).position)
    }
  }
}

// MARK: - Insertion

extension KeyTree {
  /// The state of one `set`. `delta` is the change in the ancestors' counts.
  private struct UpsertState {
    let value: UInt64
    var previous: UInt64?
    var delta = 0
  }

  /// A node's new right sibling, and the least key that belongs in its subtree.
  private struct NodeSplit {
    let separator: KeyBlob
    let right: KeyTreeNode
  }

  private mutating func set(
    _ key: UnsafeRawBufferPointer, _ change: inout UpsertState, below node: KeyTreeNode
  ) -> NodeSplit? {
    if node.isLeaf { return unsafe setInLeaf(key, &change, node) }
    let position = unsafe node.childPosition(key)
    let child = node.child(position)
    let split = unsafe set(key, &change, below: child)
    // Safety: `position` is below the node's count.
    unsafe node.counts[position] = child.counted
    node.counted += change.delta
    guard let split else { return nil }
    return insertChild(split, after: position, in: node)
  }

  private mutating func setInLeaf(
    _ key: UnsafeRawBufferPointer, _ change: inout UpsertState, _ leaf: KeyTreeNode
  ) -> NodeSplit? {
    let counts = change.value & KeyTree.uncounted == 0 ? 1 : 0
    let bound = unsafe leaf.lowerBound(key)
    if bound.found {
      // Safety: a found position is below the leaf's count.
      let previous = unsafe leaf.values[bound.position]
      unsafe leaf.values[bound.position] = change.value
      change.previous = previous
      change.delta = counts - (previous & KeyTree.uncounted == 0 ? 1 : 0)
      leaf.counted += change.delta
      return nil
    }
    change.delta = counts
    let blob = unsafe KeyBlob(key, in: &slab)
    guard leaf.count == KeyTreeNode.capacity else {
      leaf.insert(blob, change.value, counting: 0, at: bound.position)
      leaf.counted += counts
      return nil
    }
    let right = KeyTreeNode(leaf: true, in: &slab)
    // When appending to the last leaf, leave that leaf full, so that keys that are inserted in
    // order fill their leaves completely.
    let isAppend = bound.position == leaf.count && leaf.next == nil
    leaf.moveTrailingEntries(from: isAppend ? leaf.count : leaf.count / 2, to: right)
    right.next = leaf.next
    leaf.next = right
    leaf.recomputeAbbreviatedKeys()
    right.recomputeAbbreviatedKeys()
    let target = bound.position > leaf.count || isAppend ? right : leaf
    let position = target == leaf ? bound.position : bound.position - leaf.count
    target.insert(blob, change.value, counting: 0, at: position)
    target.counted += counts
    return NodeSplit(separator: separator(between: leaf, and: right), right: right)
  }

  /// The shortest key that is greater than all of `left` and not greater than any of `right`.
  private mutating func separator(between left: KeyTreeNode, and right: KeyTreeNode) -> KeyBlob {
    // Safety: both leaves have entries; the shared length plus one is within the right key, which
    // is the greater one.
    let low = unsafe left.keys[left.count - 1].bytes
    let high = unsafe right.keys[0].bytes
    let length = unsafe commonPrefixLength(low, high) + 1
    return unsafe KeyBlob(UnsafeRawBufferPointer(rebasing: high[0..<length]), in: &slab)
  }

  private mutating func insertChild(
    _ split: NodeSplit, after position: Int, in node: KeyTreeNode
  ) -> NodeSplit? {
    // Safety: positions stay below the counts of the nodes that they index.
    let value = unsafe UInt64(UInt(bitPattern: split.right.raw))
    let counting = split.right.counted
    unsafe node.counts[position] = node.child(position).counted
    guard node.count == KeyTreeNode.capacity else {
      node.insert(split.separator, value, counting: counting, at: position + 1)
      node.recountEntries()
      return nil
    }
    let right = KeyTreeNode(leaf: false, in: &slab)
    let isAppend = position + 1 == node.count
    let middle = isAppend ? node.count - 2 : node.count / 2
    let separator = unsafe node.keys[middle]
    node.moveTrailingEntries(from: middle, to: right)
    node.recomputeAbbreviatedKeys()
    right.recomputeAbbreviatedKeys()
    let target = position + 1 > node.count ? right : node
    let targetPosition = target == node ? position + 1 : position + 1 - node.count
    target.insert(split.separator, value, counting: counting, at: targetPosition)
    node.recountEntries()
    right.recountEntries()
    return NodeSplit(separator: separator, right: right)
  }

  private mutating func growRoot(_ split: NodeSplit) {
    let grown = KeyTreeNode(leaf: false, in: &slab)
    // Safety: an inner node's block holds `capacity` children; keys[0] is never read.
    unsafe grown.values[0] = UInt64(UInt(bitPattern: root.raw))
    unsafe grown.counts[0] = root.counted
    grown.count = 1
    let value = unsafe UInt64(UInt(bitPattern: split.right.raw))
    grown.insert(split.separator, value, counting: split.right.counted, at: 1)
    grown.recountEntries()
    root = grown
  }

  // MARK: Removal

  private mutating func remove(_ key: UnsafeRawBufferPointer, below node: KeyTreeNode) -> UInt64? {
    if node.isLeaf {
      let bound = unsafe node.lowerBound(key)
      guard bound.found else { return nil }
      // Safety: a found position is below the leaf's count; its blob is unreachable afterwards.
      let value = unsafe node.values[bound.position]
      unsafe node.keys[bound.position].free(in: &slab)
      node.remove(at: bound.position)
      node.counted -= value & KeyTree.uncounted == 0 ? 1 : 0
      return value
    }
    let position = unsafe node.childPosition(key)
    let child = node.child(position)
    guard let removed = unsafe remove(key, below: child) else { return nil }
    // Safety: `position` is below the node's count.
    unsafe node.counts[position] = child.counted
    node.counted -= removed & KeyTree.uncounted == 0 ? 1 : 0
    if child.count < KeyTreeNode.capacity / 4 { mergeChild(at: position, in: node) }
    return removed
  }

  /// Merges an underfull child with a sibling if both fit in one node with space to spare.
  private mutating func mergeChild(at position: Int, in node: KeyTreeNode) {
    for left in [position - 1, position] where left >= 0 && left + 1 < node.count {
      let target = node.child(left)
      let source = node.child(left + 1)
      let sum = target.count + source.count
      let hasEmpty = target.count == 0 || source.count == 0
      guard sum <= KeyTreeNode.capacity * 3 / 4 || hasEmpty else { continue }
      // Safety: `left + 1` is below the node's count; the source's block is unreachable afterwards.
      let separator = unsafe node.keys[left + 1]
      if target.isLeaf {
        target.next = source.next
        separator.free(in: &slab)
      } else {
        unsafe source.keys[0] = separator
      }
      source.moveTrailingEntries(from: 0, to: target)
      target.recomputeAbbreviatedKeys()
      unsafe slab.deallocate(
        source.raw, target.isLeaf ? KeyTreeNode.leafBytes : KeyTreeNode.innerBytes)
      node.remove(at: left + 1)
      unsafe node.counts[left] = target.counted
      return
    }
  }
}
