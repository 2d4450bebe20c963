public import Base

/// Writes a bbolt file sequentially, following a `BoltLayoutPlan`:
///
///     meta, meta, free list | the leaves of all buckets | their branches, the root bucket
///     writeInitialPages     | add, add, ...             | writeFinalPages
public struct BoltWriter: Sendable {
  private let leaves: [BoltLayoutPlan.Leaf]
  private var leavesWritten = 0
  private var pendingEntries: [BoltEntry] = []
  private var nextLeafPage = Self.firstLeafPage
  /// The encoded pages that follow the leaves: the branch pages and the root bucket.
  private var tail = ByteBuffer()
  private var pageCount = Self.firstLeafPage
  private var rootPage: UInt64 = 0

  private typealias Child = (firstKey: Bytes, page: UInt64)

  private static let freeListPage: UInt64 = 2
  private static let firstLeafPage: UInt64 = 3
  /// The maximum number of children of a branch page, which is how many etcd keys fit into one.
  private static let childrenMax = 112

  public init(_ plan: BoltLayoutPlan) {
    leaves = plan.leaves
    var children: [Child] = []
    for leaf in leaves {
      children.append((leaf.firstKey, pageCount))
      pageCount += UInt64(BoltPage.pageCount(of: leaf.bytes))
    }
    var rest = children[...]
    var buckets: [BoltEntry] = []
    for (name, leafCount) in plan.buckets {
      buckets.append(
        BoltEntry(key: name, value: addBucketBranches(over: Array(rest.prefix(leafCount)))))
      rest = rest.dropFirst(leafCount)
    }
    rootPage = pageCount
    pageCount += Self.writeLeaf(buckets, flags: BoltPage.bucketFlag, at: rootPage, into: &tail)
  }

  public var size: UInt64 { pageCount * UInt64(BoltPage.bytes) }

  public func writeInitialPages(into buffer: inout ByteBuffer) {
    for page: UInt64 in [0, 1] {
      var meta = ByteBuffer()
      for number in [BoltPage.magic, BoltPage.version, UInt32(BoltPage.bytes), 0] {
        meta.write(littleEndian: number)
      }
      for number in [rootPage, 0, Self.freeListPage, pageCount, page] {
        meta.write(littleEndian: number)
      }
      meta.write(littleEndian: BoltPage.checksum(meta.bytes))
      _ = Self.writePage(page, .meta, count: 0, body: meta.take(), into: &buffer)
    }
    _ = Self.writePage(Self.freeListPage, .freeList, count: 0, body: Bytes(), into: &buffer)
  }

  /// Adds the next entry, in the same order as in the plan. A leaf is written when its last entry
  /// is added.
  public mutating func add(_ entry: BoltEntry, into buffer: inout ByteBuffer) {
    pendingEntries.append(entry)
    guard pendingEntries.count == leaves[leavesWritten].count else { return }
    let span = Self.writeLeaf(pendingEntries, flags: 0, at: nextLeafPage, into: &buffer)
    precondition(
      span == BoltPage.pageCount(of: leaves[leavesWritten].bytes), "a leaf is as planned")
    nextLeafPage += span
    leavesWritten += 1
    pendingEntries.removeAll(keepingCapacity: true)
  }

  public mutating func writeFinalPages(into buffer: inout ByteBuffer) {
    precondition(leavesWritten == leaves.count, "every entry of the plan was added")
    buffer.write(tail.take())
  }

  /// Builds the branch pages above a bucket's leaves, and returns the bucket's value for the root
  /// bucket.
  private mutating func addBucketBranches(over leaves: [Child]) -> Bytes {
    var level = leaves
    while level.count > 1 {
      // Distribute children evenly, since bbolt cannot delete below a branch with only one child.
      let branches = (level.count + Self.childrenMax - 1) / Self.childrenMax
      var parents: [Child] = []
      for branch in 0..<branches {
        let share = level[branch * level.count / branches..<(branch + 1) * level.count / branches]
        parents.append((share[share.startIndex].firstKey, pageCount))
        pageCount += Self.writeBranch(Array(share), at: pageCount, into: &tail)
      }
      level = parents
    }
    var value = ByteBuffer()
    value.write(littleEndian: level.first?.page ?? 0)
    value.write(littleEndian: UInt64(0))
    if level.isEmpty { Self.writeHeader(0, .leaf, count: 0, span: 1, into: &value) }
    return value.take()
  }

  // MARK: - Pages. Each function returns how many it wrote.

  private static func writeLeaf(
    _ entries: [BoltEntry], flags: UInt32, at page: UInt64, into buffer: inout ByteBuffer
  ) -> UInt64 {
    var body = ByteBuffer()
    var dataOffset = entries.count * BoltPage.elementBytes
    for entry in entries {
      let distance = dataOffset - body.count
      body.write(littleEndian: flags)
      body.write(littleEndian: UInt32(distance))
      body.write(littleEndian: UInt32(entry.key.count))
      body.write(littleEndian: UInt32(entry.value.count))
      dataOffset += entry.key.count + entry.value.count
    }
    for entry in entries {
      body.write(entry.key)
      body.write(entry.value)
    }
    return writePage(page, .leaf, count: entries.count, body: body.take(), into: &buffer)
  }

  private static func writeBranch(
    _ children: [Child], at page: UInt64, into buffer: inout ByteBuffer
  ) -> UInt64 {
    var body = ByteBuffer()
    var dataOffset = children.count * BoltPage.elementBytes
    for child in children {
      body.write(littleEndian: UInt32(dataOffset - body.count))
      body.write(littleEndian: UInt32(child.firstKey.count))
      body.write(littleEndian: child.page)
      dataOffset += child.firstKey.count
    }
    for child in children { body.write(child.firstKey) }
    return writePage(page, .branch, count: children.count, body: body.take(), into: &buffer)
  }

  private static func writePage(
    _ page: UInt64, _ kind: BoltPage.Kind, count: Int, body: Bytes, into buffer: inout ByteBuffer
  ) -> UInt64 {
    let used = BoltPage.headerBytes + body.count
    let span = BoltPage.pageCount(of: used)
    writeHeader(page, kind, count: count, span: span, into: &buffer)
    buffer.write(body)
    buffer.write(zeros: span * BoltPage.bytes - used)
    return UInt64(span)
  }

  private static func writeHeader(
    _ page: UInt64, _ kind: BoltPage.Kind, count: Int, span: Int, into buffer: inout ByteBuffer
  ) {
    buffer.write(littleEndian: page)
    buffer.write(littleEndian: kind.rawValue)
    buffer.write(littleEndian: UInt16(count))
    buffer.write(littleEndian: UInt32(span - 1))
  }
}
