import Base
public import JSON

/// One field of a type.
public final class FieldSchema: Sendable {
  public let name: String
  public let type: FieldType
  public let protobufLocation: ProtobufLocation
  /// The protobuf type, if `type` does not determine it.
  public let wireType: String?
  public let isRequired: Bool
  /// Whether the field is a pointer in Go, so that missing differs from zero.
  public let isPointer: Bool
  public let omitsEmpty: Bool
  /// Whether JSON leaves out a struct that is zero (Go's `omitzero`).
  public let omitsZero: Bool
  /// How server-side apply merges a list; nil for anything else.
  public let list: ListKind?
  /// Overrides whether server-side apply treats the object as atomic.
  public let isAtomic: Bool?
  public let patch: PatchStrategy
  /// The field that identifies the elements of a list in a strategic merge patch.
  public let mergeKey: String?
  /// OpenAPI's `default`. `{}`, `""` and `0` are only the zero values of non-pointer Go fields.
  public let defaultValue: JSONValue?
  /// The allowed values of a string, or of each element of a list or map. Empty if any value is
  /// allowed.
  public let allowed: [String]
  private let firstNestedType = LazyValue<TypeSchema?>()

  init(
    name: String, type: FieldType, wire: ProtobufLocation, wireType: String?, isRequired: Bool,
    isPointer: Bool, omitsEmpty: Bool, omitsZero: Bool, list: ListKind?, isAtomic: Bool?,
    patch: PatchStrategy, mergeKey: String?, defaultValue: JSONValue?, allowed: [String]
  ) {
    (self.name, self.type, self.protobufLocation, self.wireType) = (name, type, wire, wireType)
    (self.isRequired, self.isPointer, self.omitsEmpty) = (isRequired, isPointer, omitsEmpty)
    (self.list, self.isAtomic, self.patch, self.mergeKey) = (list, isAtomic, patch, mergeKey)
    (self.omitsZero, self.defaultValue, self.allowed) = (omitsZero, defaultValue, allowed)
  }

  /// Returns the type with this name, which occurs in the field's value. Most fields have only one,
  /// so the first result is cached.
  func nestedType(_ name: String) -> TypeSchema? {
    let first = firstNestedType.value { Schema.kubernetes.type(name) }
    if let first, first.name.hasSameBytes(of: name) { return first }
    return Schema.kubernetes.type(name)
  }

  /// The location of the field in the protobuf message.
  public enum ProtobufLocation: Equatable, Sendable {
    case number(Int)
    /// A path of field numbers. All but the last are messages that JSON inlines.
    case nested([Int])
    /// Outside of the message: `apiVersion` and `kind`.
    case envelope
    case none
  }

  /// `x-kubernetes-list-type`
  public enum ListKind: Equatable, Sendable {
    case atomic
    case set
    case map(keys: [String])
  }

  /// `x-kubernetes-patch-strategy`
  public struct PatchStrategy: Equatable, Sendable {
    /// Whether a list is merged element by element instead of replaced.
    public var merges = false
    /// Whether a patch lists the fields to retain.
    public var retainsKeys = false
    /// Whether an object is replaced instead of merged.
    public var replaces = false
  }
}

/// The type of a field's value.
public indirect enum FieldType: Equatable, Sendable {
  case string
  /// Base64 in JSON.
  case bytes
  case int32
  case int64
  case double
  case boolean
  case any
  /// A type of the schema, by its name.
  case object(String)
  case list(FieldType)
  case map(FieldType)
}
