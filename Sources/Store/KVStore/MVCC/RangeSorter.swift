import Base
import EtcdAPI

/// Sorts the records of a range a few at a time, and keeps no more of them than the limit lets out.
///
///     add, add, ... --> next, next, ... (nil while it still sorts)
///
/// Records that tie keep the order of their keys, which etcd leaves open.
struct RangeSorter {
  private let request: RangeRequest
  /// The first of the heap is the one that comes last in the answer.
  private var heap = Heap<Item>()
  /// Holds the records that were taken out of the heap, in the reverse of the answer's order.
  private var reversed: [LogRecord] = []
  /// How many records were added.
  private(set) var count = 0

  private struct Item: Comparable {
    let record: LogRecord
    /// The number that it is sorted by, or the place of its value.
    var number: Int64 = 0
    var value: Range<Int>?
    let position: Int
    let isDescending: Bool

    static func == (left: Item, right: Item) -> Bool { left.position == right.position }

    /// Whether `left` comes later in the answer.
    static func < (left: Item, right: Item) -> Bool {
      var order = left.number == right.number ? 0 : left.number < right.number ? -1 : 1
      if let own = left.value, let other = right.value {
        order = left.record.memory.compare(own, with: right.record.memory.bytes(other))
      }
      return order == 0 ? left.position > right.position : (order < 0) == left.isDescending
    }
  }

  init(_ request: RangeRequest) {
    self.request = request
  }

  var isEmpty: Bool { heap.isEmpty && reversed.isEmpty }

  /// Takes the next record in the order of keys.
  mutating func add(_ record: LogRecord) {
    var item = Item(record: record, position: count, isDescending: request.sortOrder == .descend)
    count += 1
    switch request.sortTarget {
    case .key: item.number = Int64(item.position)
    case .version: item.number = record.knownFields.version
    case .create: item.number = record.knownFields.createRevision
    case .mod: item.number = record.main
    case .value:
      item.value = record.knownFields.value
      record.verifyBody()
    case .unrecognized: preconditionFailure("sort options are checked before")
    }
    if heap.count == request.responseLimit {
      guard let last = heap.first, last < item else { return }
      _ = heap.popFirst()
    }
    heap.insert(item)
  }

  /// Takes one step, and returns the answer's next record once all are in order.
  mutating func next() -> LogRecord? {
    guard let last = heap.popFirst() else { return reversed.popLast()?.verified }
    reversed.append(last.record)
    return nil
  }
}

extension RangeRequest {
  /// A target other than the key sorts even without an order (etcd: NONE is then ASCEND).
  var isSorted: Bool { sortOrder == .descend || sortTarget != .key }

  var isFiltered: Bool {
    minModRevision != 0 || maxModRevision != 0 || minCreateRevision != 0 || maxCreateRevision != 0
  }

  var responseLimit: Int { limit > 0 ? Int(clamping: limit) : .max }

  /// How many keys are looked at, at most. One more than the limit shows whether there are more. As
  /// etcd does, a target without an order sorts only those.
  var readLimit: Int {
    let needsAll = isFiltered || (isSorted && sortOrder != .none)
    return needsAll || responseLimit == .max ? .max : responseLimit + 1
  }

  func accepts(_ record: LogRecord) -> Bool {
    guard isFiltered else { return true }
    let fields = record.knownFields
    if minModRevision != 0 && fields.modRevision < minModRevision { return false }
    if maxModRevision != 0 && fields.modRevision > maxModRevision { return false }
    if minCreateRevision != 0 && fields.createRevision < minCreateRevision { return false }
    return maxCreateRevision == 0 || fields.createRevision <= maxCreateRevision
  }
}
