import Base
import JSON
import Objects

/// What server-side apply knows of a type: what it takes as a whole, and how it tells the elements
/// of a list apart (structured-merge-diff's schema).
indirect enum MergeShape: Sendable {
  /// Texts, numbers, and whatever is taken as a whole: `x-kubernetes-map-type: atomic`,
  /// `x-kubernetes-list-type: atomic`.
  case leaf(Leaf)
  /// A type of the schema with fields of its own.
  case fields(TypeIndex)
  case map(of: MergeShape)
  /// Elements that are scalars, each at most once.
  case set
  case list(keys: [Key], of: MergeShape)
  /// The schema says nothing: objects are maps, all else is taken as a whole.
  case unknown

  enum Leaf: Sendable {
    case string
    case number
    case boolean
    /// Any scalar: a quantity, a port's name or number.
    case scalar
    case atomicObject(TypeIndex)
    case atomicMap(of: MergeShape)
    case atomicList(of: MergeShape)
  }

  /// Of a type in `MergeShapes`.
  typealias TypeIndex = Int

  struct Key: Sendable {
    let name: String
    /// Counts where an element does not say.
    let defaultValue: JSONValue?
  }
}

/// The shapes of all types, made once from the schema.
struct MergeShapes: Sendable {
  static let kubernetes = MergeShapes(.kubernetes)

  /// Of one type.
  struct Fields: Sendable {
    /// Empty for a type with so few fields that a search is faster.
    private let indices: [ExactString: Int]
    private let names: [String]
    private let shapes: [MergeShape]
    /// What Go's zero value of the type writes in JSON.
    let zero: [JSONObject.Member]
    /// Fields that the type does not name are kept too (`x-kubernetes-preserve-unknown-fields`).
    let preservesUnknownFields: Bool

    init(
      _ fields: [(name: String, shape: MergeShape)], zero: [JSONObject.Member],
      preservesUnknownFields: Bool = false
    ) {
      names = fields.map(\.name)
      shapes = fields.map(\.shape)
      let hashed = names.count > 48 ? names : []
      indices = Dictionary(hashed.enumerated().map { (ExactString($1), $0) }) { first, _ in first }
      self.zero = zero
      self.preservesUnknownFields = preservesUnknownFields
    }

    func shape(of name: String) -> MergeShape? {
      let index =
        indices.isEmpty ? names.firstIndex { $0.hasBytes(of: name) } : indices[ExactString(name)]
      return index.map { shapes[$0] }
    }
  }

  private let types: [Fields]
  private let indices: [String: MergeShape.TypeIndex]
  /// The types of a custom kind have their places behind those that are built in.
  private var customTypes: [Fields] = []
  /// A custom kind's objects have this shape.
  var root: MergeShape?

  init(_ schema: Schema) {
    var indices: [String: MergeShape.TypeIndex] = [:]
    for (index, type) in schema.types.enumerated() { indices[type.name] = index }
    self.indices = indices
    types = schema.types.map { type in
      Fields(
        type.fields.map { ($0.name, Self.shape(of: $0, schema, indices)) },
        zero: type.fields.compactMap { Self.zero(of: $0, schema) })
    }
  }

  init(extending base: MergeShapes) { self = base }

  /// Returns the shapes that a kind's objects are made of.
  static func of(_ kind: Kind) -> MergeShapes {
    guard let version = kind.custom?.version else { return .kubernetes }
    return version.derivedValues.value { MergeShapes(customSchema: version.schemaJSON) }
  }

  subscript(index: MergeShape.TypeIndex) -> Fields {
    index < types.count ? types[index] : customTypes[index - types.count]
  }

  mutating func add(_ fields: Fields) -> MergeShape.TypeIndex {
    customTypes.append(fields)
    return types.count + customTypes.count - 1
  }

  var metadata: MergeShape { indices["meta.v1.ObjectMeta"].map(MergeShape.fields) ?? .unknown }

  func shape(of kind: Kind) -> MergeShape {
    if let root { return root }
    let name = Schema.kubernetes.type(of: kind)?.name
    return name.flatMap { indices[$0] }.map(MergeShape.fields) ?? .unknown
  }

  /// The object that Go makes of `{}`: structs that are no pointers are there.
  func zero(of kind: Kind) -> JSONObject {
    guard case .fields(let index) = shape(of: kind) else { return JSONObject() }
    return JSONObject(self[index].zero)
  }

  // MARK: - From the schema

  private static func shape(
    of field: FieldSchema, _ schema: Schema, _ indices: [String: MergeShape.TypeIndex]
  ) -> MergeShape {
    switch field.type {
    case .list(let element):
      let shape = shape(of: element, isAtomic: nil, schema, indices)
      switch field.list {
      case .atomic: return .leaf(.atomicList(of: shape))
      case .set: return .set
      case .map(let keys): return .list(keys: keys.map { key($0, element, schema) }, of: shape)
      case nil:
        // Types from before the list types: what a strategic merge patch does counts.
        guard field.patch.merges else { return .leaf(.atomicList(of: shape)) }
        guard let key = field.mergeKey else { return .set }
        return .list(keys: [Self.key(key, element, schema)], of: shape)
      }
    case .string, .bytes, .int32, .int64, .double, .boolean, .any, .object, .map:
      return shape(of: field.type, isAtomic: field.isAtomic, schema, indices)
    }
  }

  private static func key(
    _ name: String, _ element: FieldType, _ schema: Schema
  ) -> MergeShape.Key {
    guard case .object(let type) = element, let field = schema.type(type)?.field(name) else {
      return MergeShape.Key(name: name, defaultValue: nil)
    }
    // The schema gives required strings the default "", which is only Go's zero value.
    let hasNoDefault = field.isRequired && field.defaultValue == ""
    return MergeShape.Key(name: name, defaultValue: hasNoDefault ? nil : field.defaultValue)
  }

  private static func shape(
    of type: FieldType, isAtomic: Bool?, _ schema: Schema, _ indices: [String: MergeShape.TypeIndex]
  ) -> MergeShape {
    switch type {
    case .string, .bytes: return .leaf(.string)
    case .int32, .int64, .double: return .leaf(.number)
    case .boolean: return .leaf(.boolean)
    case .any: return .unknown
    case .list(let element):
      return .leaf(.atomicList(of: shape(of: element, isAtomic: nil, schema, indices)))
    case .map(let element):
      let shape = shape(of: element, isAtomic: nil, schema, indices)
      return isAtomic ?? false ? .leaf(.atomicMap(of: shape)) : .map(of: shape)
    case .object(let name):
      guard let index = indices[name] else { return .unknown }
      switch schema.types[index].form {
      case .fields:
        return isAtomic ?? schema.types[index].isAtomic
          ? .leaf(.atomicObject(index)) : .fields(index)
      case .quantity, .intOrString: return .leaf(.scalar)
      case .time, .microTime, .duration: return .leaf(.string)
      case .any, .anyObject, .schemaOrSchemas, .schemaOrBoolean, .schemaOrStrings: return .unknown
      }
    }
  }

  /// Nil where JSON leaves the zero value out.
  private static func zero(of field: FieldSchema, _ schema: Schema) -> JSONObject.Member? {
    if case .object(let name) = field.type, let type = schema.type(name), !field.isPointer {
      switch type.form {
      case .fields:
        return JSONObject.Member(
          name: field.name,
          value: .object(JSONObject(type.fields.compactMap { zero(of: $0, schema) })))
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
