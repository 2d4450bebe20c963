import JSON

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
    for member in new.members {
      let before = old[member.name]
      guard before != member.value else { continue }
      let shape = fields?.mergeSchema(of: member.name) ?? rest
      parts.add(.field(member.name), compare(before, member.value, shape))
    }
    for member in old.members where new[member.name] == nil {
      let shape = fields?.mergeSchema(of: member.name) ?? rest
      parts.add(.field(member.name), compare(member.value, nil, shape))
    }
    return parts.difference
  }

  private func compare(_ old: JSONValue?, _ new: JSONValue?, _ shape: MergeSchema) -> Difference {
    if case .none = old, let new {
      return Difference(isChanged: true, changed: addedFields(below: new, shape))
    }
    // Most of an object is unchanged, which an equality check detects without a traversal.
    guard old != new else { return .none }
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
      nodes = object.members.map { member in
        var node = FieldSet.Node(.field(member.name), isMember: true)
        switch member.value {
        case .null, .bool, .number, .string: break
        case .array, .object:
          let shape = fields?.mergeSchema(of: member.name) ?? rest
          node.children = addedFields(below: member.value, shape)
        }
        return node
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
    var before = walker.elements(old, keys: keys).sorted { $0.path < $1.path }[...]
    var after = walker.elements(new, keys: keys).sorted { $0.path < $1.path }[...]
    var parts = DifferenceCollector()
    while var path = (before.first ?? after.first)?.path {
      if let other = after.first?.path { path = min(path, other) }
      let (old, new) = (before.prefix { $0.path == path }, after.prefix { $0.path == path })
      (before, after) = (before.dropFirst(old.count), after.dropFirst(new.count))
      if old.count <= 1, new.count <= 1 {
        parts.add(path, compare(old.first?.value, new.first?.value, element))
      } else if old.map(\.value) != new.map(\.value) {
        // Elements with the same key are indistinguishable, so they are treated as one.
        parts.add(path, new.isEmpty ? .removal : .change)
      }
    }
    return parts.difference
  }
}
