public import Base
public import JSON

/// Accessors for the fields that all API objects have. A missing string is returned as empty.
extension JSONValue {
  public var name: String { at("metadata", "name").string ?? "" }
  public var namespace: String { at("metadata", "namespace").string ?? "" }
  public var uid: String { at("metadata", "uid").string ?? "" }
  public var generation: Int64 { at("metadata", "generation").int64 ?? 0 }
  public var isBeingDeleted: Bool { !at("metadata", "deletionTimestamp").isNull }

  /// Whether the status reflects the current generation of the spec.
  public var isObserved: Bool { at("status", "observedGeneration").int64 ?? 0 >= generation }

  public var controllerUID: String? {
    at("metadata", "ownerReferences").elements.first { $0["controller"] == true }?["uid"]?.string
  }

  /// The `ownerReferences` of an object that this one controls.
  public var asOwner: JSONValue {
    let reference: JSONValue = [
      "apiVersion": at("apiVersion"), "kind": at("kind"), "name": .string(name),
      "uid": .string(uid),
      "controller": true,
    ]
    return [reference]
  }

  public func label(_ key: String) -> String? { at("metadata", "labels", key).string }

  public func annotation(_ key: String) -> String? { at("metadata", "annotations", key).string }

  /// Returns the object's condition of this type, or null if it has none.
  public func condition(_ type: JSONValue) -> JSONValue {
    at("status", "conditions").elements.first { $0["type"] == type } ?? .null
  }
}

/// Accessors for optional fields. Null represents a missing value.
extension JSONValue {
  /// Returns the value at a path of field names.
  public func at(_ path: String...) -> JSONValue { path.reduce(self) { $0[$1] ?? .null } }

  /// The elements of an array, or an empty array for any other value.
  public var elements: [JSONValue] { array ?? [] }

  /// The string parsed as an RFC 3339 time.
  public var time: WallTime? { string.flatMap(WallTime.init(rfc3339:)) }

  /// Applies a merge patch (RFC 7386), in which null removes a field.
  public func merging(_ patch: JSONValue) -> JSONValue { JSONMergePatch.apply(patch, to: self) }

  public static func integer(_ number: (some BinaryInteger)?) -> JSONValue {
    number.map { .number(JSONNumber(Int64($0))) } ?? .null
  }

  public static func optionalString(_ value: (some CustomStringConvertible)?) -> JSONValue {
    value.map { .string($0.description) } ?? .null
  }

  public static func stringArray(_ values: [some CustomStringConvertible]) -> JSONValue {
    .array(values.map { .string($0.description) })
  }
}
