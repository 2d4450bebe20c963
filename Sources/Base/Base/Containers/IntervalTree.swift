/// Half-open key ranges with payloads, which are looked up by a key that they contain.
///
/// It is a treap ordered by range start, in which each node stores the greatest end in its subtree.
/// Equal ranges share a node. Priorities come from a fixed seed, so the same operations produce the
/// same tree. A lookup takes O(log n + hits).
public struct IntervalTree<Payload: Equatable> {
  fileprivate struct Node {
    let start: Bytes
    /// The end of the range, or nil if it is unbounded.
    let end: Bytes?
    var payloads: [Payload]
    let priority: UInt64
    var left = -1
    var right = -1
    var greatestEnd: Bytes?
  }

  private var nodes: [Node] = []
  private var free: [Int] = []
  private var root = -1
  private var random = PRNG(seed: 0x1A7E)
  public private(set) var count = 0

  public init() {}

  public var isEmpty: Bool { count == 0 }

  /// Adds a payload to the range `start..<end`. A nil `end` is unbounded.
  public mutating func insert(_ start: Bytes, _ end: Bytes?, _ payload: Payload) {
    count += 1
    root = insert(start, end, payload, below: root)
  }

  /// Removes one payload from the range that it was added to. Returns false if it is not there.
  public mutating func remove(_ start: Bytes, _ end: Bytes?, _ payload: Payload) -> Bool {
    var removed = false
    root = remove(start, end, payload, &removed, below: root)
    if removed { count -= 1 }
    return removed
  }

  /// Appends the payloads of all ranges that contain `key`, ordered by start, then by end, then by
  /// insertion.
  public func collectPayloads(containing key: Bytes, into payloads: inout [Payload]) {
    collectPayloads(containing: key, into: &payloads, below: root)
  }

  private func collectPayloads(
    containing key: Bytes, into payloads: inout [Payload], below root: Int
  ) {
    // Read single fields, because copying a node costs four retains.
    var index = root
    while index >= 0 {
      if let greatest = nodes[index].greatestEnd, !(key < greatest) { return }
      collectPayloads(containing: key, into: &payloads, below: nodes[index].left)
      if key < nodes[index].start { return }
      if nodes[index].end.map({ key < $0 }) ?? true { payloads += nodes[index].payloads }
      index = nodes[index].right
    }
  }

  // MARK: Tree structure

  private mutating func insert(
    _ start: Bytes, _ end: Bytes?, _ payload: Payload, below index: Int
  ) -> Int {
    guard index >= 0 else {
      let node = Node(
        start: start, end: end, payloads: [payload], priority: random.next(), greatestEnd: end)
      if let reused = free.popLast() {
        nodes[reused] = node
        return reused
      }
      nodes.append(node)
      return nodes.count - 1
    }
    let order = compare(start, end, with: index)
    if order == 0 {
      nodes[index].payloads.append(payload)
      return index
    }
    if order < 0 {
      let left = insert(start, end, payload, below: nodes[index].left)
      nodes[index].left = left
      if nodes[left].priority > nodes[index].priority { return rotateRight(index) }
    } else {
      let right = insert(start, end, payload, below: nodes[index].right)
      nodes[index].right = right
      if nodes[right].priority > nodes[index].priority { return rotateLeft(index) }
    }
    updateGreatestEnd(index)
    return index
  }

  private mutating func remove(
    _ start: Bytes, _ end: Bytes?, _ payload: Payload, _ removed: inout Bool, below index: Int
  ) -> Int {
    guard index >= 0 else { return index }
    let order = compare(start, end, with: index)
    if order < 0 {
      let left = remove(start, end, payload, &removed, below: nodes[index].left)
      nodes[index].left = left
    } else if order > 0 {
      let right = remove(start, end, payload, &removed, below: nodes[index].right)
      nodes[index].right = right
    } else {
      guard let position = nodes[index].payloads.firstIndex(of: payload) else { return index }
      removed = true
      nodes[index].payloads.remove(at: position)
      if nodes[index].payloads.isEmpty {
        let joined = joinSubtrees(nodes[index].left, nodes[index].right)
        // Release the keys of the unused node.
        nodes[index] = Node(start: Bytes(), end: nil, payloads: [], priority: 0)
        free.append(index)
        return joined
      }
    }
    updateGreatestEnd(index)
    return index
  }

  /// Joins two treaps. All ranges of the left one must precede those of the right one.
  private mutating func joinSubtrees(_ left: Int, _ right: Int) -> Int {
    if left < 0 { return right }
    if right < 0 { return left }
    if nodes[left].priority > nodes[right].priority {
      let joined = joinSubtrees(nodes[left].right, right)
      nodes[left].right = joined
      updateGreatestEnd(left)
      return left
    }
    let joined = joinSubtrees(left, nodes[right].left)
    nodes[right].left = joined
    updateGreatestEnd(right)
    return right
  }

  private mutating func rotateRight(_ index: Int) -> Int {
    let left = nodes[index].left
    nodes[index].left = nodes[left].right
    nodes[left].right = index
    updateGreatestEnd(index)
    updateGreatestEnd(left)
    return left
  }

  private mutating func rotateLeft(_ index: Int) -> Int {
    let right = nodes[index].right
    nodes[index].right = nodes[right].left
    nodes[right].left = index
    updateGreatestEnd(index)
    updateGreatestEnd(right)
    return right
  }

  private mutating func updateGreatestEnd(_ index: Int) {
    let node = nodes[index]
    var greatest = node.end
    for child in [node.left, node.right] where child >= 0 {
      guard let own = greatest, let other = nodes[child].greatestEnd else {
        greatest = nil
        break
      }
      greatest = max(own, other)
    }
    nodes[index].greatestEnd = greatest
  }

  private func compare(_ start: Bytes, _ end: Bytes?, with index: Int) -> Int {
    let node = nodes[index]
    if start != node.start { return start < node.start ? -1 : 1 }
    switch (end, node.end) {
    case (nil, nil): return 0
    case (nil, _): return 1
    case (_, nil): return -1
    case (let end?, let other?): return end == other ? 0 : end < other ? -1 : 1
    }
  }
}

extension IntervalTree: Sendable where Payload: Sendable {}
extension IntervalTree.Node: Sendable where Payload: Sendable {}
