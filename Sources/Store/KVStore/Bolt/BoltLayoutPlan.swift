public import Base

/// The layout of the leaf pages of a bbolt file. The file's first page refers to its last, so
/// streaming a file takes two passes: one to build this plan, and one to write the pages with
/// `BoltWriter`.
public struct BoltLayoutPlan: Sendable {
  struct Leaf {
    let firstKey: Bytes
    var count = 0
    var bytes = BoltPage.headerBytes
  }

  private(set) var buckets: [(name: Bytes, leafCount: Int)] = []
  private(set) var leaves: [Leaf] = []

  /// The target size of a leaf. Leaves of several pages waste less space at their ends and need
  /// fewer branch pages.
  private static let leafBytesMax = 8 * BoltPage.bytes

  public init() {}

  /// Starts a bucket, or continues the last one. Names must be in ascending order.
  public mutating func start(bucket name: Bytes) {
    if let last = buckets.last?.name {
      if last == name { return }
      precondition(last < name, "buckets come in the order of their names")
    }
    buckets.append((name, 0))
  }

  /// Adds an entry to the last bucket. Keys must ascend.
  public mutating func add(_ entry: BoltEntry) {
    let bytes = BoltPage.elementBytes + entry.key.count + entry.value.count
    let bucket = buckets.count - 1
    if buckets[bucket].leafCount == 0 || leaves[leaves.count - 1].bytes + bytes > Self.leafBytesMax
    {
      leaves.append(Leaf(firstKey: entry.key))
      buckets[bucket].leafCount += 1
    }
    leaves[leaves.count - 1].count += 1
    leaves[leaves.count - 1].bytes += bytes
  }
}
