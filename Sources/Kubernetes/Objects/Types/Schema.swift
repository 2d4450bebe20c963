import Base

/// The types of an API: the fields of each object, and how they are merged.
///
/// The built-in types are data in `schema/types.txt`, so a new kind needs only an entry there.
public struct Schema: Sendable {
  /// The types, sorted by the bytes of their names.
  public let types: [TypeSchema]
  private let indices: [String: Int]
  private let kinds: [String: Int]

  /// The built-in types, parsed at the first use.
  public static let kubernetes = Schema(SchemaReader.parseTypes(of: EmbeddedSchemaFiles.types))

  private init(_ types: [TypeSchema]) {
    self.types = types.sorted { $0.name.compareBytes(to: $1.name) < 0 }
    var indices: [String: Int] = [:]
    var kinds: [String: Int] = [:]
    for (index, type) in self.types.enumerated() {
      precondition(indices.updateValue(index, forKey: type.name) == nil, "a type comes twice")
      for kind in type.kinds { kinds[kind] = index }
    }
    self.indices = indices
    self.kinds = kinds
  }

  /// Returns a type by a name such as `core.v1.Container`, which starts with the API package
  /// (`rbac.v1`), not the group.
  public func type(_ name: String) -> TypeSchema? { indices[name].map { types[$0] } }

  /// The type of a kind; nil for a kind that the API does not have.
  public func type(of kind: Kind) -> TypeSchema? {
    typeIndex(of: kind).map { types[$0] }
  }

  /// Returns the type for a manifest's fields, such as `apps/v1` and `Deployment`.
  public func type(apiVersion: String, kind: String) -> TypeSchema? {
    typeIndex(apiVersion: apiVersion, kind: kind).map { types[$0] }
  }

  func typeIndex(_ name: String) -> Int? { indices[name] }

  /// Returns the index of a kind's type, or nil for a custom kind, regardless of its name.
  func typeIndex(of kind: Kind) -> Int? {
    kind.isCustom ? nil : kind.schemaTypeIndex
  }

  func typeIndex(apiVersion: String, kind: String) -> Int? {
    kinds["\(apiVersion)/\(kind)"] ?? kinds["*/\(kind)"]
  }
}

/// A check that needs no type, whose success is cached on shared JSON subtrees. The numbers are
/// above those of `TypeSchema.cacheKey`.
enum UntypedCheck: UInt16 {
  case canonical = 0xFFFD
  case sorted, withoutNulls
}

/// One type of an API.
public final class TypeSchema: Sendable {
  /// The qualified name, such as `apps.v1.DeploymentSpec`.
  public let name: String
  /// The kinds of this type, such as `apps/v1/Deployment`, or `*/DeleteOptions` for a kind in every
  /// group. Empty for most types.
  public let kinds: [String]
  public let jsonForm: JSONForm
  /// Whether server-side apply treats the type as atomic (`x-kubernetes-map-type: atomic`).
  public let isAtomic: Bool
  /// Whether the type appears in the API's OpenAPI documents.
  public let isPublished: Bool
  public let hasProtobuf: Bool
  /// The fields, sorted by the bytes of their names. Empty unless the form is `.fields`.
  public let fields: [FieldSchema]
  /// Messages whose fields JSON inlines.
  public let embedded: [EmbeddedMessage]
  public let unions: [Union]
  let cachedFieldTable = LazyValue<MessageFieldTable>()
  let cachedMessageLayout = LazyValue<MessageLayout>()
  /// The position of the type in the schema's text.
  private let number: UInt16
  private let fieldNames: [String]

  init(
    name: String, number: UInt16, kinds: [String], form: JSONForm, isAtomic: Bool,
    isPublished: Bool,
    hasProtobuf: Bool, fields: [FieldSchema], embedded: [EmbeddedMessage], unions: [Union]
  ) {
    (self.name, self.number, self.kinds, self.jsonForm) = (name, number, kinds, form)
    (self.isAtomic, self.isPublished, self.hasProtobuf) = (isAtomic, isPublished, hasProtobuf)
    (self.fields, self.embedded, self.unions) = (fields, embedded, unions)
    fieldNames = fields.map(\.name)
  }

  /// A check of an object against its type, whose success is cached on shared JSON subtrees.
  enum CachedCheckKind: UInt16 {
    case decodable = 1
    case valid, withoutEmptyFields, withAlwaysWrittenFields
  }

  /// Returns the number that identifies this type and check in `JSONObject.hasPassed`.
  func cacheKey(of check: CachedCheckKind) -> UInt16 { number * 4 + check.rawValue }

  /// How JSON writes a value of the type.
  public enum JSONForm: String, Hashable, Sendable {
    case fields
    /// A string such as `500m`, or a number.
    case quantity
    case intOrString
    /// RFC 3339 in whole seconds; null when zero.
    case time
    /// RFC 3339 with six digits of a fraction; null when zero.
    case microTime
    /// A Go duration, such as `1m30s`.
    case duration
    case any
    case anyObject
    case schemaOrSchemas
    case schemaOrBoolean
    case schemaOrStrings
  }

  /// A nested message whose fields JSON inlines.
  public struct EmbeddedMessage: Equatable, Sendable {
    public let number: Int
    public let type: String
  }

  /// A union, in which a discriminator field selects one of the other fields.
  public struct Union: Equatable, Sendable {
    public let discriminator: String
    /// The member fields, each with the discriminator value that selects it.
    public let members: [Member]

    public struct Member: Hashable, Sendable {
      public let field: String
      public let value: String
    }
  }

  public func field(_ name: String) -> FieldSchema? { index(ofField: name).map { fields[$0] } }

  /// Returns an index into `fields`.
  func index(ofField name: String) -> Int? { fieldNames.firstIndex(withBytesOf: name) }

  /// The unqualified name, such as `DeploymentSpec`, as in Go's error messages.
  public var shortName: String {
    name.split(atLast: ".").map { String($0.after) } ?? name
  }
}
