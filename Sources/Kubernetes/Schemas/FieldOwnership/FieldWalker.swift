import JSON

/// Traverses a value according to its `MergeSchema`. A value that does not match is atomic.
struct FieldWalker: Sendable {
  let mergeSchemas: MergeSchemaTable

  struct ListElement {
    let path: PathElement
    let value: JSONValue
  }

  enum ChildSchemas {
    case members(MergeSchemaTable.StructFields?, of: MergeSchema)
    case elements(keys: [MergeSchema.ListMapKey]?, of: MergeSchema)
  }

  /// Returns the schemas of a value's children, or nil if the value is atomic.
  func childSchemas(_ shape: MergeSchema, _ value: JSONValue) -> ChildSchemas? {
    switch value {
    case .null, .bool, .number, .string: nil
    case .object:
      switch shape {
      case .fields(let index): .members(mergeSchemas[index], of: .unknown)
      case .map(let element): .members(nil, of: element)
      case .unknown: .members(nil, of: .unknown)
      case .leaf, .set, .list: nil
      }
    case .array:
      switch shape {
      case .set: .elements(keys: nil, of: .leaf(.scalar))
      case .list(let keys, let element): .elements(keys: keys, of: element)
      case .leaf, .fields, .map, .unknown: nil
      }
    }
  }

  /// Returns whether the schema has separately managed parts, regardless of the value.
  func isGranular(_ shape: MergeSchema) -> Bool {
    switch shape {
    case .fields, .map, .set, .list: true
    case .leaf, .unknown: false
    }
  }

  /// Returns the elements of a list with their path elements. Elements without an identity are
  /// omitted.
  func elements(_ values: [JSONValue], keys: [MergeSchema.ListMapKey]?) -> [ListElement] {
    values.compactMap { value in
      Self.pathElement(of: value, keys: keys).map { ListElement(path: $0, value: value) }
    }
  }

  /// Returns nil for an element that lacks all keys, or that cannot be an element of a set.
  static func pathElement(of value: JSONValue, keys: [MergeSchema.ListMapKey]?) -> PathElement? {
    guard let keys else {
      switch value {
      case .string, .number, .bool: return .value(value)
      case .null, .array, .object: return nil
      }
    }
    guard let object = value.object else { return nil }
    var fields: [PathElement.KeyField] = []
    for key in keys {
      guard let value = object[key.name] ?? key.defaultValue else { continue }
      fields.append(PathElement.KeyField(name: key.name, value: value))
    }
    if fields.count > 1 { fields.sort { $0.name.utf8.lexicographicallyPrecedes($1.name.utf8) } }
    return fields.isEmpty ? nil : .key(fields)
  }
}

extension JSONValue {
  var isEmptyContainer: Bool {
    switch self {
    case .null: true
    case .array(let elements): elements.isEmpty
    case .object(let object): object.isEmpty
    case .bool, .number, .string: false
    }
  }
}

// MARK: - The fields of an object

extension FieldWalker {
  /// Returns the fields that an applied object specifies (structured-merge-diff ToFieldSet): its
  /// leaves, map entries and list elements, but not the objects that contain them.
  func fields(of object: JSONObject, _ shape: MergeSchema) -> FieldSet {
    childFields(of: .object(object), shape)
  }

  private func childFields(of value: JSONValue, _ shape: MergeSchema) -> FieldSet {
    switch (childSchemas(shape, value), value) {
    case (.members(let fields, let rest), .object(let object)):
      return FieldSet(
        object.members.map { member in
          let fieldShape = fields?.mergeSchema(of: member.name)
          let children = childFields(of: member.value, fieldShape ?? rest)
          let isLeaf = isLeaf(member.value, fieldShape ?? rest)
          return FieldSet.Node(
            .field(member.name), isMember: isLeaf || fieldShape == nil, children: children)
        })
    case (.elements(let keys, let element), .array(let values)):
      return FieldSet(
        elements(values, keys: keys).map {
          FieldSet.Node($0.path, isMember: true, children: childFields(of: $0.value, element))
        })
    case (.members, _), (.elements, _), (nil, _): return FieldSet()
    }
  }

  /// Returns whether a value is owned as a whole. An empty set or map list is not, because it
  /// specifies no fields.
  private func isLeaf(_ value: JSONValue, _ shape: MergeSchema) -> Bool {
    switch value {
    case .null: true
    case .object(let object): object.isEmpty || childSchemas(shape, value) == nil
    case .array, .bool, .number, .string: childSchemas(shape, value) == nil
    }
  }
}
