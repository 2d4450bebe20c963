import Base

/// A JSON value (RFC 8259). Objects keep the order of their members, numbers their exact value.
///
/// Strings are compared by their UTF-8 bytes, not by canonical equivalence as in `String`, so names
/// that only look alike are distinct.
public enum JSONValue: Sendable {
  case null
  case bool(Bool)
  case number(JSONNumber)
  case string(String)
  case array([JSONValue])
  case object(JSONObject)
}

extension JSONValue {
  public subscript(name: String) -> JSONValue? {
    @inline(never) get {
      // A `switch` borrows the payload, whereas `guard case` copies it.
      switch self {
      case .object(let object): object[name]
      default: nil
      }
    }
  }

  public subscript(index: Int) -> JSONValue? {
    guard case .array(let elements) = self, elements.indices.contains(index) else { return nil }
    return elements[index]
  }

  public var string: String? {
    if case .string(let text) = self { text } else { nil }
  }

  public var bool: Bool? {
    if case .bool(let flag) = self { flag } else { nil }
  }

  public var int64: Int64? {
    if case .number(let number) = self { number.int64 } else { nil }
  }

  public var array: [JSONValue]? {
    if case .array(let elements) = self { elements } else { nil }
  }

  public var object: JSONObject? {
    if case .object(let object) = self { object } else { nil }
  }

  public var isNull: Bool {
    if case .null = self { true } else { false }
  }
}

extension JSONValue: Hashable {
  public static func == (left: JSONValue, right: JSONValue) -> Bool {
    // A `switch` over one value borrows its payload. Matching a tuple would copy both.
    switch left {
    case .null: right.isNull
    case .bool(let flag): right.bool == flag
    case .number(let number): if case .number(let other) = right { number == other } else { false }
    case .string(let text):
      switch right {
      case .string(let other): text.hasSameBytes(of: other)
      default: false
      }
    case .array(let elements):
      switch right {
      case .array(let others): areEqual(elements, others)
      default: false
      }
    case .object(let object):
      switch right {
      case .object(let other): object == other
      default: false
      }
    }
  }

  private static func areEqual(_ left: [JSONValue], _ right: [JSONValue]) -> Bool {
    guard left.count == right.count else { return false }
    return left.span.isIdentical(to: right.span)
      || left.indices.allSatisfy { index in
        left.withElement(at: index) { element in right.withElement(at: index) { element == $0 } }
      }
  }

  public func hash(into hasher: inout Hasher) {
    switch self {
    // Hash a distinct tag for each case. Otherwise a client could build any number of values with
    // the same hash.
    case .null: hasher.combine(0)
    case .bool(let flag): hasher.combine(flag ? 1 : 2)
    case .number(let number):
      hasher.combine(3)
      hasher.combine(number)
    case .string(let text):
      hasher.combine(4)
      hasher.combine(ByteComparedString(text))
    case .array(let elements):
      hasher.combine(5)
      hasher.combine(elements)
    case .object(let object):
      hasher.combine(6)
      hasher.combine(object)
    }
  }
}

extension JSONValue: ExpressibleByStringLiteral, ExpressibleByBooleanLiteral,
  ExpressibleByIntegerLiteral, ExpressibleByArrayLiteral, ExpressibleByDictionaryLiteral,
  ExpressibleByNilLiteral
{
  public init(stringLiteral text: String) { self = .string(text) }
  public init(booleanLiteral flag: Bool) { self = .bool(flag) }
  public init(integerLiteral number: Int64) { self = .number(JSONNumber(number)) }
  public init(arrayLiteral elements: JSONValue...) { self = .array(elements) }
  public init(nilLiteral: ()) { self = .null }

  /// If a name occurs twice, the last value is used.
  public init(dictionaryLiteral members: (String, JSONValue)...) {
    self = .object(JSONObject(members.map { JSONObject.Member(name: $0.0, value: $0.1) }))
  }
}
