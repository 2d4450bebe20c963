import Base
import Objects
import ReconcilerKit

/// Finds the objects of a kind by label value.
///
/// A label is indexed only after a list request has used it to select among many objects. So
/// startup parses nothing for the index, and other labels cost no memory. That first request scans
/// all objects, while the label is indexed incrementally.
struct ObjectLabelIndex: Sendable {
  static let columnCountMax = 32
  /// The minimum age at which a label's index can be evicted, so that two indexes cannot keep
  /// evicting each other.
  private static let ageMin = Duration.seconds(60)

  /// One index for each pair of kind and label key, oldest first.
  private var columns: [LabelIndex] = []

  private struct LabelIndex: Sendable {
    let kind: Kind
    let label: String
    let createdAt: Instant
    /// The objects for each label value, in key order.
    var objects: [String: [StoredObject]] = [:]
    /// The last key that has been indexed, or nil once this label's index is complete.
    var filledUpTo: Bytes? = Bytes()

    mutating func apply(_ change: ObjectChange) {
      guard let key = (change.new ?? change.old)?.key.bytes, filledUpTo.map({ key <= $0 }) ?? true
      else { return }
      let (old, new) = (change.old?.meta.labels[label], change.new?.meta.labels[label])
      if let old, let position = objects[old]?[...].index(after: key), position > 0 {
        if old == new, let object = change.new {
          objects[old]?[position - 1] = object
          return
        }
        objects[old]?.remove(at: position - 1)
        if objects[old]?.isEmpty == true { objects[old] = nil }
      }
      guard let new, let object = change.new else { return }
      let position = objects[new]?[...].index(after: key) ?? 0
      objects[new, default: []].insert(object, at: position)
    }
  }

  /// Whether the index of any label is still being built.
  var isDue: Bool { columns.contains { $0.filledUpTo != nil } }

  /// Returns the smallest indexed superset of the scope's objects, in key order, or nil if the
  /// selector requires no value of an indexed label.
  func candidates(of scope: ListWatchScope) -> ArraySlice<StoredObject>? {
    guard !columns.isEmpty else { return nil }
    var fewest: ArraySlice<StoredObject>?
    for (label, values) in scope.selector.labels.requiredValues {
      guard let column = labelIndex(scope.kind, label), column.filledUpTo == nil else { continue }
      let groups = values.map {
        (column.objects[$0] ?? [])[...].objectsWithKey(prefix: scope.prefix)
      }
      let count = groups.reduce(0) { $0 + $1.count }
      guard count < fewest?.count ?? .max else { continue }
      if groups.count == 1 {
        fewest = groups[0]
      } else if count <= IncrementalListScan.batchSize {
        fewest = groups.joined().map { ($0.key.bytes, $0) }.sorted { $0.0 < $1.0 }.map(\.1)[...]
      }
    }
    return fewest
  }

  /// Starts indexing one more label of a selector whose list request had to scan many objects.
  mutating func requestIndex(_ scope: ListWatchScope, now: Instant) {
    let labels = scope.selector.labels.requiredValues.map(\.key)
    guard !isDue, let label = labels.first(where: { labelIndex(scope.kind, $0) == nil }) else {
      return
    }
    if columns.count == Self.columnCountMax {
      guard now - columns[0].createdAt >= Self.ageMin else { return }
      columns.removeFirst()
    }
    columns.append(LabelIndex(kind: scope.kind, label: label, createdAt: now))
  }

  mutating func indexNextBatch(from view: ClusterView) {
    guard let index = columns.firstIndex(where: { $0.filledUpTo != nil }),
      let last = columns[index].filledUpTo
    else { return }
    let all = view.objects(columns[index].kind)
    let slice = all[all.index(after: last)...].prefix(IncrementalListScan.batchSize)
    for object in slice {
      guard let value = object.meta.labels[columns[index].label] else { continue }
      columns[index].objects[value, default: []].append(object)
    }
    columns[index].filledUpTo = slice.endIndex == all.endIndex ? nil : slice.last?.key.bytes
  }

  mutating func apply(_ changes: [ObjectChange]) {
    for index in columns.indices {
      for change in changes where (change.new ?? change.old)?.objectKey?.kind == columns[index].kind
      {
        columns[index].apply(change)
      }
    }
  }

  private func labelIndex(_ kind: Kind, _ label: String) -> LabelIndex? {
    columns.first { $0.kind == kind && $0.label == label }
  }
}

/// Binary searches over objects that are sorted by key.
extension ArraySlice<StoredObject> {
  func index(after key: Bytes) -> Int { partitionPoint { $0 <= key } }

  fileprivate func objectsWithKey(prefix: String) -> ArraySlice<StoredObject> {
    let prefix = Bytes(prefix)
    let rest = self[index(after: prefix)...]
    return rest[..<rest.partitionPoint { $0.hasPrefix(prefix) }]
  }

  private func partitionPoint(_ isBefore: (Bytes) -> Bool) -> Int {
    var (low, high) = (startIndex, endIndex)
    while low < high {
      let middle = (low + high) / 2
      if isBefore(self[middle].key.bytes) { low = middle + 1 } else { high = middle }
    }
    return low
  }
}
