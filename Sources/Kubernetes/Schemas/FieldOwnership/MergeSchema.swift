import Base
import JSON
import Objects

/// The merge behavior of a type in server-side apply: which values are atomic, and how list
/// elements are identified (structured-merge-diff's schema).
indirect enum MergeSchema: Sendable {
  /// A scalar or an atomic value: `x-kubernetes-map-type: atomic`, `x-kubernetes-list-type:
  /// atomic`.
  case leaf(Leaf)
  /// A schema type with named fields.
  case fields(TypeIndex)
  case map(of: MergeSchema)
  /// A list of unique scalars.
  case set
  case list(keys: [ListMapKey], of: MergeSchema)
  /// A value without a schema: objects are maps, and everything else is atomic.
  case unknown

  enum Leaf: Sendable {
    case string
    case number
    case boolean
    /// Any scalar: a quantity, a port's name or number.
    case scalar
    case atomicObject(TypeIndex)
    case atomicMap(of: MergeSchema)
    case atomicList(of: MergeSchema)
  }

  typealias TypeIndex = Int

  struct ListMapKey: Sendable {
    let name: String
    /// The value that is used if an element omits the key.
    let defaultValue: JSONValue?
  }
}

/// The merge schemas of all types, built once from a `Schema`.
struct MergeSchemaTable: Sendable {
  static let kubernetes = MergeSchemaTable(.kubernetes)

  /// The fields of a type. It is a class because it is passed around for every nested object.
  final class StructFields: Sendable {
    /// The index of each field. Empty for a type with so few fields that a linear search is faster.
    private let indices: [ByteComparedString: Int]
    private let names: [String]
    private let mergeSchemas: [MergeSchema]
    /// The JSON members of the type's zero value in Go.
    let zero: [JSONObject.Member]
    /// Whether undeclared fields are preserved (`x-kubernetes-preserve-unknown-fields`).
    let preservesUnknownFields: Bool

    init(
      _ fields: [(name: String, shape: MergeSchema)], zero: [JSONObject.Member],
      preservesUnknownFields: Bool = false
    ) {
      let names = fields.map(\.name)
      self.names = names
      mergeSchemas = fields.map(\.shape)
      let hashed = names.count > 48 ? names : []
      indices = Dictionary(hashed.enumerated().map { (ByteComparedString($1), $0) }) { first, _ in
        first
      }
      self.zero = zero
      self.preservesUnknownFields = preservesUnknownFields
    }

    func mergeSchema(of name: String) -> MergeSchema? {
      guard indices.isEmpty else {
        return indices[ByteComparedString(name)].map { mergeSchemas[$0] }
      }
      return names.firstIndex(withBytesOf: name).map { mergeSchemas[$0] }
    }
  }

  private let types: [StructFields]
  private let indices: [String: MergeSchema.TypeIndex]
  /// The types of a custom kind. Their indices follow those of the built-in types.
  private var customTypes: [StructFields] = []
  /// The merge schema of a custom kind's objects.
  var root: MergeSchema?

  init(_ schema: Schema) {
    var indices: [String: MergeSchema.TypeIndex] = [:]
    for (index, type) in schema.types.enumerated() { indices[type.name] = index }
    self.indices = indices
    types = schema.types.map { type in
      StructFields(
        type.fields.map { ($0.name, Self.mergeSchema(of: $0, schema, indices)) },
        zero: type.fields.compactMap { Self.zeroMember(of: $0, schema) })
    }
  }

  static func forKind(_ kind: Kind) -> MergeSchemaTable {
    guard let version = kind.custom?.version else { return .kubernetes }
    return version.derivedValues.value { MergeSchemaTable(customSchema: version.schemaJSON) }
  }

  subscript(index: MergeSchema.TypeIndex) -> StructFields {
    index < types.count ? types[index] : customTypes[index - types.count]
  }

  mutating func addCustomType(_ fields: StructFields) -> MergeSchema.TypeIndex {
    customTypes.append(fields)
    return types.count + customTypes.count - 1
  }

  var metadata: MergeSchema { indices["meta.v1.ObjectMeta"].map(MergeSchema.fields) ?? .unknown }

  func mergeSchema(of kind: Kind) -> MergeSchema {
    if let root { return root }
    let name = Schema.kubernetes.type(of: kind)?.name
    return name.flatMap { indices[$0] }.map(MergeSchema.fields) ?? .unknown
  }

  /// Returns the object that Go decodes from `{}`, in which non-pointer structs are present.
  func zeroObject(of kind: Kind) -> JSONObject {
    guard case .fields(let index) = mergeSchema(of: kind) else { return JSONObject() }
    return JSONObject(self[index].zero)
  }

  // MARK: - From the schema

  private static func mergeSchema(
    of field: FieldSchema, _ schema: Schema, _ indices: [String: MergeSchema.TypeIndex]
  ) -> MergeSchema {
    switch field.type {
    case .list(let element):
      let shape = mergeSchema(of: element, isAtomic: nil, schema, indices)
      switch field.list {
      case .atomic: return .leaf(.atomicList(of: shape))
      case .set: return .set
      case .map(let keys):
        return .list(keys: keys.map { listMapKey($0, element, schema) }, of: shape)
      case nil:
        // For types that predate list types, use the strategic merge patch behavior.
        guard field.patch.merges else { return .leaf(.atomicList(of: shape)) }
        guard let key = field.mergeKey else { return .set }
        return .list(keys: [Self.listMapKey(key, element, schema)], of: shape)
      }
    case .string, .bytes, .int32, .int64, .double, .boolean, .any, .object, .map:
      return mergeSchema(of: field.type, isAtomic: field.isAtomic, schema, indices)
    }
  }

  private static func listMapKey(
    _ name: String, _ element: FieldType, _ schema: Schema
  ) -> MergeSchema.ListMapKey {
    guard case .object(let type) = element, let field = schema.type(type)?.field(name) else {
      return MergeSchema.ListMapKey(name: name, defaultValue: nil)
    }
    // The schema gives required strings the default "", which is only Go's zero value.
    let hasNoDefault = field.isRequired && field.defaultValue == ""
    return MergeSchema.ListMapKey(name: name, defaultValue: hasNoDefault ? nil : field.defaultValue)
  }

  private static func mergeSchema(
    of type: FieldType, isAtomic: Bool?, _ schema: Schema,
    _ indices: [String: MergeSchema.TypeIndex]
  ) -> MergeSchema {
    switch type {
    case .string, .bytes: return .leaf(.string)
    case .int32, .int64, .double: return .leaf(.number)
    case .boolean: return .leaf(.boolean)
    case .any: return .unknown
    case .list(let element):
      return .leaf(.atomicList(of: mergeSchema(of: element, isAtomic: nil, schema, indices)))
    case .map(let element):
      let shape = mergeSchema(of: element, isAtomic: nil, schema, indices)
      return isAtomic ?? false ? .leaf(.atomicMap(of: shape)) : .map(of: shape)
    case .object(let name):
      guard let index = indices[name] else { return .unknown }
      switch schema.types[index].jsonForm {
      case .fields:
        return isAtomic ?? schema.types[index].isAtomic
          ? .leaf(.atomicObject(index)) : .fields(index)
      case .quantity, .intOrString: return .leaf(.scalar)
      case .time, .microTime, .duration: return .leaf(.string)
      case .any, .anyObject, .schemaOrSchemas, .schemaOrBoolean, .schemaOrStrings: return .unknown
      }
    }
  }

  /// Returns the JSON member for a field's zero value, or nil if JSON omits it.
  private static func zeroMember(of field: FieldSchema, _ schema: Schema) -> JSONObject.Member? {
    if case .object(let name) = field.type, let type = schema.type(name), !field.isPointer {
      switch type.jsonForm {
      case .fields:
        let members = type.fields.compactMap { zeroMember(of: $0, schema) }
        return JSONObject.Member(name: field.name, value: .object(JSONObject(members)))
      case .time, .microTime: return field.omitsZero ? nil : .init(name: field.name, value: .null)
      case .quantity, .intOrString, .duration, .any, .anyObject, .schemaOrSchemas,
        .schemaOrBoolean, .schemaOrStrings:
        return nil
      }
    }
    guard !field.omitsEmpty else { return nil }
    switch field.type {
    case .list, .map, .bytes, .any: return JSONObject.Member(name: field.name, value: .null)
    case .string: return JSONObject.Member(name: field.name, value: "")
    case .int32, .int64, .double: return JSONObject.Member(name: field.name, value: 0)
    case .boolean: return JSONObject.Member(name: field.name, value: false)
    case .object: return nil
    }
  }
}
