public import Base
public import JSON

/// A type that can be the value of a member of a `JSONRecord`.
public protocol JSONRepresentable: Sendable {
  static func decode(_ json: JSONValue) -> Self?
  var json: JSONValue { get }
}

/// A type that is stored as its description.
public protocol JSONStringRepresentable: JSONRepresentable, LosslessStringConvertible {}

extension JSONStringRepresentable {
  public static func decode(_ json: JSONValue) -> Self? { json.string.flatMap { Self($0) } }
  public var json: JSONValue { .string(description) }
}

extension JSONRepresentable where Self: RawRepresentable<String> {
  public static func decode(_ json: JSONValue) -> Self? {
    json.string.flatMap(Self.init(rawValue:))
  }
  public var json: JSONValue { .string(rawValue) }
}

extension JSONRepresentable where Self: FixedWidthInteger {
  public static func decode(_ json: JSONValue) -> Self? { json.int64.flatMap { Self(exactly: $0) } }
  public var json: JSONValue { .number(JSONNumber(Int64(clamping: self))) }
}

extension String: JSONStringRepresentable {}
extension IPv4Address: JSONStringRepresentable {}
extension IPv4Range: JSONStringRepresentable {}
extension IPRange: JSONStringRepresentable {}
extension HostRoles: JSONStringRepresentable {}
extension Int: JSONRepresentable {}
extension Int64: JSONRepresentable {}
extension UInt16: JSONRepresentable {}

extension Bool: JSONRepresentable {
  public static func decode(_ json: JSONValue) -> Bool? { json.bool }
  public var json: JSONValue { .bool(self) }
}

extension WallTime: JSONRepresentable {
  public static func decode(_ json: JSONValue) -> WallTime? {
    json.string.flatMap { WallTime(rfc3339: $0) }
  }
  public var json: JSONValue { .string(rfc3339) }
}

extension Optional: JSONRepresentable where Wrapped: JSONRepresentable {
  public static func decode(_ json: JSONValue) -> Self? { Wrapped.decode(json).map { .some($0) } }
  public var json: JSONValue { self?.json ?? .null }
}

extension Array: JSONRepresentable where Element: JSONRepresentable {
  public static func decode(_ json: JSONValue) -> Self? { json.array?.compactMap(Element.decode) }
  public var json: JSONValue { .array(map(\.json)) }
}

extension Dictionary: JSONRepresentable where Key == String, Value: JSONRepresentable {
  public static func decode(_ json: JSONValue) -> Self? {
    json.object?.members.reduce(into: [:]) { $0[$1.name] = Value.decode($1.value) }
  }

  public var json: JSONValue {
    .object(JSONObject(sorted { $0.key < $1.key }.map { .init(name: $0, value: $1.json) }))
  }
}
