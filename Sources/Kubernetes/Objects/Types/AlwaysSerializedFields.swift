import Base
public import JSON

/// The fields that Kubernetes always serializes: those of its Go types without `omitempty`, and
/// structs, which `omitempty` does not omit. Typed clients reject an object that lacks one.
///
/// The table is built once from the schema, so that only the types that contain such fields are
/// traversed.
public struct AlwaysSerializedFields: Sendable {
  public static let kubernetes = AlwaysSerializedFields(.kubernetes)

  private struct TypeFields: Sendable {
    /// The fields that are serialized even if unset, with their zero values.
    var always: [JSONObject.Member] = []
    /// The fields whose values may contain always-serialized fields.
    var nested: [NestedField] = []
  }

  private struct NestedField: Sendable {
    let name: String
    let layout: NestedObjectLayout
  }

  private let schema: Schema
  /// One entry for each type of the schema.
  private let fields: [TypeFields]

  public init(_ schema: Schema) {
    self.schema = schema
    let typeIndices = Dictionary(
      uniqueKeysWithValues: schema.types.enumerated().map { ($0.element.name, $0.offset) })
    var fields = schema.types.map { type in
      TypeFields(
        always: type.fields.compactMap { field in
          Self.zeroValue(of: field, schema).map { JSONObject.Member(name: field.name, value: $0) }
        },
        nested: type.fields.compactMap { field in
          NestedObjectLayout(field.type, typeIndices).map {
            NestedField(name: field.name, layout: $0)
          }
        })
    }
    // A type must be traversed if it has always-serialized fields, directly or in a nested type.
    // Types can be recursive, so iterate to a fixed point.
    var needed = Set(fields.indices.filter { !fields[$0].always.isEmpty })
    var isGrowing = true
    while isGrowing {
      let added = fields.indices.filter { index in
        !needed.contains(index)
          && fields[index].nested.contains { needed.contains($0.layout.typeIndex) }
      }
      needed.formUnion(added)
      isGrowing = !added.isEmpty
    }
    for index in fields.indices {
      fields[index].nested.removeAll { !needed.contains($0.layout.typeIndex) }
    }
    self.fields = fields
  }

  public func addMissingFields(_ object: inout JSONObject, of kind: Kind) {
    guard let type = schema.typeIndex(of: kind) else { return }
    object = addingMissingFields(object, type) ?? object
  }

  /// Adds the missing fields to an object, based on its `apiVersion` and `kind`.
  public func addMissingFields(_ object: inout JSONObject) {
    guard let version = object["apiVersion"]?.string, let kind = object["kind"]?.string,
      let type = schema.typeIndex(apiVersion: version, kind: kind)
    else { return }
    object = addingMissingFields(object, type) ?? object
  }

  /// Returns the object with its missing fields added, or nil if none was missing.
  private func addingMissingFields(_ object: JSONObject, _ type: Int) -> JSONObject? {
    let check = schema.types[type].cacheKey(of: .withAlwaysWrittenFields)
    if object.hasPassed(check: check) { return nil }
    let (always, nested) = (fields[type].always, fields[type].nested)
    // An object has few of the fields of its type, so its members are looked up in the type.
    var result = object.replacingValues { member in
      guard member.value.isContainer else { return Optional.none }
      let index = nested.indices.first { index in
        nested.withElement(at: index) { $0.name.hasSameBytes(of: member.name) }
      }
      guard let index else { return Optional.none }
      return nested[index].layout.replacingObjects(in: member.value, addingMissingFields)
    }
    for field in always {
      if let existing = object[field.name], !existing.isNull || field.value.isNull { continue }
      if result == nil { result = object }
      result?[field.name] = field.value
    }
    if result == nil { object.recordPassed(check: check) }
    return result
  }

  // MARK: - From the schema

  /// Returns the value that Go serializes for an unset field, or nil if Go omits the field.
  private static func zeroValue(of field: FieldSchema, _ schema: Schema) -> JSONValue? {
    if field.protobufLocation == .envelope || field.omitsZero { return nil }
    var type: TypeSchema?
    if case .object(let name) = field.type { type = schema.type(name) }
    guard !field.omitsEmpty || type != nil && !field.isPointer else { return nil }
    guard !field.isPointer else { return .null }
    switch field.type {
    case .string: return ""
    case .int32, .int64, .double: return 0
    case .boolean: return false
    case .bytes, .any, .list, .map: return .null
    case .object: return type.map { zeroValue(of: $0, schema) } ?? .null
    }
  }

  private static func zeroValue(of type: TypeSchema, _ schema: Schema) -> JSONValue {
    switch type.jsonForm {
    case .fields:
      .object(
        JSONObject(
          type.fields.compactMap { field in
            zeroValue(of: field, schema).map { .init(name: field.name, value: $0) }
          }))
    case .quantity: "0"
    case .intOrString: 0
    case .duration: "0s"
    case .time, .microTime, .any, .anyObject, .schemaOrSchemas, .schemaOrBoolean,
      .schemaOrStrings:
      .null
    }
  }
}
