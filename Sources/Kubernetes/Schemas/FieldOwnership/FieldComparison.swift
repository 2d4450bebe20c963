import Base
import JSON
import Objects

/// The fields that a write changes or removes (structured-merge-diff Compare).
struct FieldComparison: Equatable {
  /// The fields that were added or have a different value.
  private(set) var changed: FieldSet
  private(set) var removed: FieldSet

  var isEmpty: Bool { changed.isEmpty && removed.isEmpty }

  init(from old: JSONObject, to new: JSONObject, _ shape: MergeSchema, _ walker: FieldWalker) {
    let difference = ValueComparer(walker: walker).compareMembers(
      old, new, fields: walker.structFields(shape), of: .unknown)
    changed = difference.changed
    removed = difference.removed
  }

  /// Returns the comparison without these paths and everything below them.
  func removing(_ excluded: FieldSet) -> FieldComparison {
    var rest = self
    rest.changed = changed.removing(excluded)
    rest.removed = removed.removing(excluded)
    return rest
  }

  func union(_ other: FieldComparison) -> FieldComparison {
    var both = self
    both.changed = changed.union(other.changed)
    both.removed = removed.union(other.removed)
    return both
  }

  /// An equal comparison, for one whose changed fields are written many times.
  var withCachedText: FieldComparison {
    var cached = self
    cached.changed = changed.withCachedText
    return cached
  }

  func keepingOnly(_ included: FieldSet) -> FieldComparison {
    var rest = self
    rest.changed = changed.keepingOnly(included)
    rest.removed = removed.keepingOnly(included)
    return rest
  }
}

extension FieldWalker {
  fileprivate func structFields(_ shape: MergeSchema) -> MergeSchemaTable.StructFields? {
    if case .fields(let index) = shape { mergeSchemas[index] } else { nil }
  }
}

/// Compares two values recursively.
private struct ValueComparer {
  let walker: FieldWalker

  struct Difference {
    var isChanged = false
    var isRemoved = false
    var changed = FieldSet()
    var removed = FieldSet()

    static let none = Difference()
    static let change = Difference(isChanged: true)
    static let removal = Difference(isRemoved: true)
  }

  struct DifferenceCollector {
    private var changed: [FieldSet.Node] = []
    private var removed: [FieldSet.Node] = []

    mutating func add(_ path: PathElement, _ part: Difference) {
      if part.isChanged || !part.changed.isEmpty {
        changed.append(FieldSet.Node(path, isMember: part.isChanged, children: part.changed))
      }
      if part.isRemoved || !part.removed.isEmpty {
        removed.append(FieldSet.Node(path, isMember: part.isRemoved, children: part.removed))
      }
    }

    var difference: Difference {
      Difference(changed: FieldSet(changed), removed: FieldSet(removed))
    }
  }

  func compareMembers(
    _ old: JSONObject, _ new: JSONObject, fields: MergeSchemaTable.StructFields?,
    of rest: MergeSchema
  ) -> Difference {
    var parts = DifferenceCollector()
    var keptCount = 0
    for member in new.members {
      let before = old[member.name]
      if before != nil { keptCount += 1 }
      guard before != member.value else { continue }
      let shape = fields?.mergeSchema(of: member.name) ?? rest
      parts.add(.field(member.name), compareUnequal(before, member.value, shape))
    }
    guard keptCount < old.count else { return parts.difference }
    for member in old.members where new[member.name] == nil {
      let shape = fields?.mergeSchema(of: member.name) ?? rest
      parts.add(.field(member.name), compareUnequal(member.value, nil, shape))
    }
    return parts.difference
  }

  /// Compares two values that differ. Callers check equality first, which needs no schema and is
  /// enough for most of an object.
  private func compareUnequal(_ old: JSONValue?, _ new: JSONValue?, _ shape: MergeSchema)
    -> Difference
  {
    if case .none = old, let new {
      return Difference(isChanged: true, changed: addedFields(below: new, shape))
    }
    let isEmpty = (old?.isEmptyContainer ?? true) && (new?.isEmptyContainer ?? true)
    if isEmpty { return compareLeaves(old, new) }
    guard let children = commonChildSchemas(old, new, shape) else {
      var difference = compareLeaves(old, new)
      // A schemaless value may change between a map and a scalar, which adds or removes entries.
      if case .unknown = shape {
        let entries = compareMembers(
          old?.object ?? JSONObject(), new?.object ?? JSONObject(), fields: nil, of: .unknown)
        (difference.changed, difference.removed) = (entries.changed, entries.removed)
      }
      return difference
    }
    var difference: Difference
    switch children {
    case .members(let fields, let rest):
      difference = compareMembers(
        old?.object ?? JSONObject(), new?.object ?? JSONObject(), fields: fields, of: rest)
    case .elements(let keys, let element):
      difference = compareElements(old?.array ?? [], new?.array ?? [], keys, element)
    }
    difference.isRemoved = new == nil
    return difference
  }

  /// Returns all paths below a value that the old object lacks.
  private func addedFields(below value: JSONValue, _ shape: MergeSchema) -> FieldSet {
    var nodes: [FieldSet.Node] = []
    switch (walker.childSchemas(shape, value), value) {
    case (.members(let fields, let rest), .object(let object)):
      let members = object.members
      nodes.reserveCapacity(members.count)
      // Sorting the positions by name is cheaper than sorting the nodes.
      var positions = Array(members.indices)
      positions.sort { members[$0].name.compareBytes(to: members[$1].name) < 0 }
      for position in positions {
        let member = members[position]
        let children =
          member.value.isContainer
          ? addedFields(below: member.value, fields?.mergeSchema(of: member.name) ?? rest)
          : FieldSet()
        nodes.append(FieldSet.Node(.field(member.name), isMember: true, children: children))
      }
    case (.elements(let keys, let shape), .array(let values)):
      var elements = walker.elements(values, keys: keys)
      elements.sort { $0.path < $1.path }
      nodes.reserveCapacity(elements.count)
      for element in elements {
        if let last = nodes.indices.last, nodes[last].element == element.path {
          // Elements with the same key are indistinguishable, so they are treated as one.
          nodes[last].children = FieldSet()
        } else {
          let children = addedFields(below: element.value, shape)
          nodes.append(FieldSet.Node(element.path, isMember: true, children: children))
        }
      }
    case (.members, _), (.elements, _), (nil, _): return FieldSet()
    }
    return FieldSet(nodes)
  }

  private func compareLeaves(_ old: JSONValue?, _ new: JSONValue?) -> Difference {
    switch (old, new) {
    case (nil, nil): .none
    case (nil, _): .change
    case (_, nil): .removal
    case (let old?, let new?): old == new ? .none : .change
    }
  }

  /// Returns the child schemas that both values share, or nil if the values are compared
  /// atomically. A null value is compatible with any schema.
  private func commonChildSchemas(
    _ old: JSONValue?, _ new: JSONValue?, _ shape: MergeSchema
  ) -> FieldWalker.ChildSchemas? {
    switch (nonNull(old), nonNull(new)) {
    case (nil, nil): return nil
    case (let value?, nil), (nil, let value?): return walker.childSchemas(shape, value)
    case (let old?, let new?):
      guard walker.childSchemas(shape, old) != nil else { return nil }
      return walker.childSchemas(shape, new)
    }
  }

  private func nonNull(_ value: JSONValue?) -> JSONValue? {
    // Write `Optional.none`, because a `nil` literal would become a JSON null.
    value?.isNull ?? true ? Optional.none : value
  }

  private func compareElements(
    _ old: [JSONValue], _ new: [JSONValue], _ keys: [MergeSchema.ListMapKey]?,
    _ element: MergeSchema
  ) -> Difference {
    var (before, after) = (walker.elements(old, keys: keys), walker.elements(new, keys: keys))
    before.sort { $0.path < $1.path }
    after.sort { $0.path < $1.path }
    var parts = DifferenceCollector()
    var (oldRange, newRange) = (0..<0, 0..<0)
    while oldRange.upperBound < before.count || newRange.upperBound < after.count {
      let (oldStart, newStart) = (oldRange.upperBound, newRange.upperBound)
      let isNewFirst =
        oldStart == before.count
        || newStart < after.count && after[newStart].path < before[oldStart].path
      let path = isNewFirst ? after[newStart].path : before[oldStart].path
      oldRange = Self.range(of: path, in: before, from: oldStart)
      newRange = Self.range(of: path, in: after, from: newStart)
      if oldRange.count <= 1, newRange.count <= 1 {
        let old = oldRange.first.map { before[$0].value }
        let new = newRange.first.map { after[$0].value }
        if old != new { parts.add(path, compareUnequal(old, new, element)) }
      } else if before[oldRange].map(\.value) != after[newRange].map(\.value) {
        // Elements with the same key are indistinguishable, so they are treated as one.
        parts.add(path, newRange.isEmpty ? .removal : .change)
      }
    }
    return parts.difference
  }

  /// Returns the positions of the consecutive elements from `start` on that have this path.
  private static func range(
    of path: PathElement, in elements: [FieldWalker.ListElement], from start: Int
  ) -> Range<Int> {
    var end = start
    while end < elements.count, elements[end].path == path { end += 1 }
    return start..<end
  }
}
