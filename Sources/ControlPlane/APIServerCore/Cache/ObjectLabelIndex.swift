import Base
import Objects
import ReconcilerKit

/// The index finds the objects of a kind that have a label with a certain value.
///
/// It covers only the labels by which somebody has selected among many objects. So a start parses
/// nothing for it, and labels that nobody selects by cost no memory. The first such list goes
/// through all objects, while the label is indexed in slices beside it.
struct ObjectLabelIndex: Sendable {
  /// So many pairs of a kind and a label's key are indexed.
  static let columnCountMax = 32
  /// A column gives way to another only at this age, so that two never drive each other out.
  private static let ageMin = Duration.seconds(60)

  /// The oldest column comes first.
  private var columns: [Column] = []

  private struct Column: Sendable {
    let kind: Kind
    let label: String
    let createdAt: Instant
    /// The objects of each value are in the order of their keys.
    var objects: [String: [StoredObject]] = [:]
    /// While the column is filled, it holds the objects up to this key. It is nil afterwards.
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

  /// A column waits for its next slice.
  var isDue: Bool { columns.contains { $0.filledUpTo != nil } }

  /// Returns the fewest objects that hold all of the scope's, in the order of their keys. It
  /// returns nil if the selector asks for no value of an indexed label.
  func candidates(of scope: ObjectScope) -> ArraySlice<StoredObject>? {
    guard !columns.isEmpty else { return nil }
    var fewest: ArraySlice<StoredObject>?
    for (label, values) in scope.selector.labels.requiredValues {
      guard let column = column(scope.kind, label), column.filledUpTo == nil else { continue }
      let groups = values.map { (column.objects[$0] ?? [])[...].having(prefix: scope.prefix) }
      let count = groups.reduce(0) { $0 + $1.count }
      guard count < fewest?.count ?? .max else { continue }
      if groups.count == 1 {
        fewest = groups[0]
      } else if count <= ListSelection.sliceCount {
        fewest = groups.joined().map { ($0.key.bytes, $0) }.sorted { $0.0 < $1.0 }.map(\.1)[...]
      }
    }
    return fewest
  }

  /// A list of this scope had to look at many objects, so one more of its labels is indexed.
  mutating func requestIndex(_ scope: ObjectScope, now: Instant) {
    let labels = scope.selector.labels.requiredValues.map(\.key)
    guard !isDue, let label = labels.first(where: { column(scope.kind, $0) == nil }) else { return }
    if columns.count == Self.columnCountMax {
      guard now - columns[0].createdAt >= Self.ageMin else { return }
      columns.removeFirst()
    }
    columns.append(Column(kind: scope.kind, label: label, createdAt: now))
  }

  /// Indexes one slice of the view's objects.
  mutating func fillSlice(from view: ClusterView) {
    guard let index = columns.firstIndex(where: { $0.filledUpTo != nil }),
      let last = columns[index].filledUpTo
    else { return }
    let all = view.objects(columns[index].kind)
    let slice = all[all.index(after: last)...].prefix(ListSelection.sliceCount)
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

  private func column(_ kind: Kind, _ label: String) -> Column? {
    columns.first { $0.kind == kind && $0.label == label }
  }
}

/// These searches are for objects that are in the order of their keys.
extension ArraySlice<StoredObject> {
  /// Returns the index of the first object whose key is greater.
  func index(after key: Bytes) -> Int { partitionPoint { $0 <= key } }

  fileprivate func having(prefix: String) -> ArraySlice<StoredObject> {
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
