public import Base
public import JSON

/// Reads the fields that API objects of all kinds have. A text that is absent is empty.
extension JSONValue {
  public var name: String { at("metadata", "name").string ?? "" }
  public var namespace: String { at("metadata", "namespace").string ?? "" }
  public var uid: String { at("metadata", "uid").string ?? "" }
  public var generation: Int64 { at("metadata", "generation").int64 ?? 0 }
  public var isBeingDeleted: Bool { !at("metadata", "deletionTimestamp").isNull }

  /// Tells whether the status was written for the present spec.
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

/// Reads and writes fields that may be absent, for which null stands.
extension JSONValue {
  /// Returns the value at a path of field names.
  public func at(_ path: String...) -> JSONValue { path.reduce(self) { $0[$1] ?? .null } }

  /// The elements of an array. Any other value has none.
  public var elements: [JSONValue] { array ?? [] }

  /// The time that a text spells by RFC 3339.
  public var time: WallTime? { string.flatMap(WallTime.init(rfc3339:)) }

  /// Applies a merge patch (RFC 7386), which leaves out what is null.
  public func merging(_ patch: JSONValue) -> JSONValue { JSONMergePatch.apply(patch, to: self) }

  public static func integer(_ number: (some BinaryInteger)?) -> JSONValue {
    number.map { .number(JSONNumber(Int64($0))) } ?? .null
  }

  public static func text(_ value: (some CustomStringConvertible)?) -> JSONValue {
    value.map { .string($0.description) } ?? .null
  }

  public static func texts(_ values: [some CustomStringConvertible]) -> JSONValue {
    .array(values.map { .string($0.description) })
  }
}
