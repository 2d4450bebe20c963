import Base
import EtcdAPI

/// Sorts the records of a range incrementally, retaining no more than the request's limit.
///
///     add, add, ... --> next, next, ... (nil while it still sorts)
///
/// Ties stay in key order, which etcd leaves unspecified.
struct RangeSorter {
  private let request: RangeRequest
  /// The top of the heap is the record that comes last in the response.
  private var heap = Heap<SortableRecord>()
  /// The records removed from the heap, in reverse response order.
  private var reversed: [LogRecord] = []
  private(set) var count = 0

  private struct SortableRecord: Comparable {
    let record: LogRecord
    /// The sort key: a number, or the range of the record's value.
    var number: Int64 = 0
    var value: Range<Int>?
    let position: Int
    let isDescending: Bool

    static func == (left: SortableRecord, right: SortableRecord) -> Bool {
      left.position == right.position
    }

    /// Whether `left` comes later in the response.
    static func < (left: SortableRecord, right: SortableRecord) -> Bool {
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

  /// Adds the next record, in key order.
  mutating func add(_ record: LogRecord) {
    var item = SortableRecord(
      record: record, position: count, isDescending: request.sortOrder == .descend)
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

  /// Performs one sorting step. Returns the response's next record once all are sorted.
  mutating func next() -> LogRecord? {
    guard let last = heap.popFirst() else { return reversed.popLast()?.verified }
    reversed.append(last.record)
    return nil
  }
}

extension RangeRequest {
  /// Whether the response must be sorted. A sort target other than the key requires sorting even
  /// without a sort order, because etcd treats NONE as ASCEND in that case.
  var isSorted: Bool { sortOrder == .descend || sortTarget != .key }

  var isFiltered: Bool {
    minModRevision != 0 || maxModRevision != 0 || minCreateRevision != 0 || maxCreateRevision != 0
  }

  var responseLimit: Int { limit > 0 ? Int(clamping: limit) : .max }

  /// The maximum number of keys to read. One key beyond the limit is read to determine the
  /// response's `more` field. As in etcd, a request with a sort target but no sort order sorts only
  /// the keys that were read.
  var readLimit: Int {
    let needsAll = isFiltered || (isSorted && sortOrder != .none)
    return needsAll || responseLimit == .max ? .max : responseLimit + 1
  }

  func passesRevisionFilters(_ record: LogRecord) -> Bool {
    guard isFiltered else { return true }
    let fields = record.knownFields
    if minModRevision != 0 && fields.modRevision < minModRevision { return false }
    if maxModRevision != 0 && fields.modRevision > maxModRevision { return false }
    if minCreateRevision != 0 && fields.createRevision < minCreateRevision { return false }
    return maxCreateRevision == 0 || fields.createRevision <= maxCreateRevision
  }
}
