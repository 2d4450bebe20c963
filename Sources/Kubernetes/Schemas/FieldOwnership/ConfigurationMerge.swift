import Base
import JSON

extension FieldWalker {
  /// Returns the live object with the configuration's fields merged into it (structured-merge-diff
  /// Merge).
  func merged(_ configuration: JSONObject, into live: JSONObject, _ shape: MergeSchema)
    -> JSONObject
  {
    merged(.object(configuration), into: .object(live), shape).object ?? live
  }

  private func merged(
    _ applied: JSONValue, into live: JSONValue, _ shape: MergeSchema
  ) -> JSONValue {
    // A null map or list specifies no entries, so keep the entries of other managers.
    if applied.isNull, isGranular(shape), !live.isEmptyContainer { return live }
    switch (childSchemas(shape, applied), applied) {
    case (.members(let fields, let rest), .object(let applied)):
      guard childSchemas(shape, live) != nil, var result = live.object else {
        return .object(applied)
      }
      for member in applied.members {
        let shape = fields?.mergeSchema(of: member.name) ?? rest
        result[member.name] =
          result[member.name].map { merged(member.value, into: $0, shape) } ?? member.value
      }
      return .object(result)
    case (.elements(let keys, let element), .array(let applied)):
      return .array(merged(applied, into: live.array ?? [], keys, element))
    case (.members, _), (.elements, _), (nil, _): return applied
    }
  }

  /// Merges two lists. Elements in both follow the order of the configuration. An element that is
  /// only in the live list stays before the shared element that followed it.
  private func merged(
    _ applied: [JSONValue], into live: [JSONValue], _ keys: [MergeSchema.ListMapKey]?,
    _ element: MergeSchema
  ) -> [JSONValue] {
    var positions: [PathElement: Int] = [:]
    for (index, value) in applied.enumerated() {
      if let path = Self.pathElement(of: value, keys: keys) { positions[path] = index }
    }
    let appliedIndices = live.map { Self.pathElement(of: $0, keys: keys).flatMap { positions[$0] } }
    var liveMatches: [Int: JSONValue] = [:]
    for case (let value, let index?) in zip(live, appliedIndices) {
      // Live elements with the same key are all replaced by the applied one.
      liveMatches[index] = liveMatches[index] == nil ? value : JSONValue.null
    }
    var result: [JSONValue] = []
    var next = 0
    func appendApplied(through last: Int) {
      while next <= last {
        result.append(
          liveMatches[next].map { merged(applied[next], into: $0, element) } ?? applied[next])
        next += 1
      }
    }
    var nextShared = liveMatches.keys.sorted()[...]
    for (value, index) in zip(live, appliedIndices) {
      guard let index else {
        result.append(value)
        continue
      }
      guard index == nextShared.first else { continue }
      appendApplied(through: index)
      nextShared = nextShared.dropFirst()
    }
    appendApplied(through: applied.count - 1)
    return result
  }

  /// Removes these fields and everything below them. A map or list that loses its last entry
  /// becomes null, so a manager that owns the field itself keeps it (structured-merge-diff
  /// RemoveItems).
  func removing(_ fields: FieldSet, from object: JSONObject, _ shape: MergeSchema) -> JSONObject {
    guard !fields.isEmpty else { return object }
    return removing(fields, from: .object(object), shape)?.object ?? JSONObject()
  }

  private func removing(
    _ removed: FieldSet, from value: JSONValue, _ shape: MergeSchema
  ) -> JSONValue? {
    switch (childSchemas(shape, value), value) {
    case (.members(let fields, let rest), .object(let object)):
      var result: [JSONObject.Member] = []
      for member in object.members {
        guard let node = removed[.field(member.name)] else {
          result.append(member)
          continue
        }
        guard !node.isMember else { continue }
        let shape = fields?.mergeSchema(of: member.name) ?? rest
        let remainder = removing(node.children, from: member.value, shape) ?? .null
        result.append(JSONObject.Member(name: member.name, value: remainder))
      }
      return result.isEmpty ? nil : .object(JSONObject(result))
    case (.elements(let keys, let element), .array(let values)):
      let result = values.compactMap { value -> JSONValue? in
        guard let path = Self.pathElement(of: value, keys: keys), let node = removed[path] else {
          return value
        }
        return node.isMember ? nil : removing(node.children, from: value, element)
      }
      return result.isEmpty ? nil : .array(result)
    case (.members, _), (.elements, _), (nil, _):
      return value.object == nil && value.array == nil ? value : JSONValue.null
    }
  }

  /// Adds the parent struct fields of each path: `spec.replicas` adds `spec`, but a map entry does
  /// not add its map (fieldpath EnsureNamedFieldsAreMembers).
  func includingParentFields(_ set: FieldSet, _ shape: MergeSchema) -> FieldSet {
    let (fields, rest): (MergeSchemaTable.StructFields?, MergeSchema) =
      switch shape {
      case .fields(let index): (mergeSchemas[index], .unknown)
      case .map(let element), .list(_, let element): (nil, element)
      case .leaf, .set, .unknown: (nil, .unknown)
      }
    return FieldSet(
      set.nodes.map { node in
        guard !node.children.isEmpty else { return node }
        var fieldShape: MergeSchema?
        if case .field(let name) = node.element { fieldShape = fields?.mergeSchema(of: name) }
        return FieldSet.Node(
          node.element, isMember: node.isMember || fieldShape != nil,
          children: includingParentFields(node.children, fieldShape ?? rest))
      })
  }
}
