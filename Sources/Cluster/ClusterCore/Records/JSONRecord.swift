public import JSON

/// A struct that is stored as a JSON object. `jsonMembers` defines how it is read and written.
/// Unknown members are ignored, so that different releases can read each other's data.
public protocol JSONRecord: JSONRepresentable {
  typealias Members = [JSONRecordMember<Self>]

  /// The value that decoding starts from. Required members overwrite their properties.
  static var jsonDefaults: Self { get }
  /// The members, in the order in which they are written.
  static var jsonMembers: Members { get }
}

extension JSONRecord {
  public init?(_ json: JSONValue?) {
    self = Self.jsonDefaults
    guard readMembers(of: json) else { return nil }
  }

  public static func decode(_ json: JSONValue) -> Self? { Self(json) }

  public var json: JSONValue {
    .object(Self.jsonMembers.reduce(into: JSONObject()) { $0[$1.name] = $1.write(self) })
  }

  mutating func readMembers(of json: JSONValue?) -> Bool {
    Self.jsonMembers.allSatisfy { $0.read(json?[$0.name] ?? .null, &self) }
  }
}

/// The mapping between a member of a JSON object and a property of a record.
public struct JSONRecordMember<Record>: Sendable {
  public typealias Property<Value> = any WritableKeyPath<Record, Value> & Sendable

  let name: String
  /// Returns false if the record is invalid.
  let read: @Sendable (JSONValue, inout Record) -> Bool
  let write: @Sendable (Record) -> JSONValue?

  /// A member without which the record is invalid. `check` returns the value to keep, or nil to
  /// reject it.
  public static func required<Value: JSONRepresentable>(
    _ name: String, _ property: Property<Value>,
    check: @escaping @Sendable (Value) -> Value? = { $0 }
  ) -> Self {
    Self(name: name) { json, record in
      guard let value = Value.decode(json).flatMap(check) else { return false }
      record[keyPath: property] = value
      return true
    } write: {
      $0[keyPath: property].json
    }
  }

  /// A member whose property keeps its default if it is missing, invalid or rejected by `check`.
  public static func optional<Value: JSONRepresentable>(
    _ name: String, _ property: Property<Value>,
    check: @escaping @Sendable (Value) -> Value? = { $0 }
  ) -> Self {
    required(name, property, check: check).ignoringErrors
  }

  /// An optional member that is not written if it is null or false.
  public static func omittedIfNullOrFalse(
    _ name: String, _ property: Property<some JSONRepresentable>
  ) -> Self {
    let member = optional(name, property)
    return Self(name: name, read: member.read) {
      member.write($0).flatMap { $0.isNull || $0.bool == false ? .none : .some($0) }
    }
  }

  /// A required list that is invalid if any element is. Other lists skip invalid elements.
  static func strictList<Element: JSONRepresentable>(
    _ name: String, _ property: Property<[Element]>
  ) -> Self {
    let member = required(name, property)
    let read: @Sendable (JSONValue, inout Record) -> Bool = { json, record in
      json.array?.allSatisfy { Element.decode($0) != nil } == true && member.read(json, &record)
    }
    return Self(name: name, read: read, write: member.write)
  }

  var ignoringErrors: Self { Self(name: name, read: { read($0, &$1) || true }, write: write) }
}
