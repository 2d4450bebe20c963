import Base
public import JSON

/// One element of a field path in managed fields (structured-merge-diff fieldpath.PathElement).
public enum PathElement: Sendable {
  /// A field of an object, or an entry of a map: `f:replicas`.
  case field(String)
  /// A list element that is identified by keys: `k:{"name":"web"}`. The keys are sorted by name.
  case key([KeyField])
  /// An element of a set: `v:"kubernetes"`.
  case value(JSONValue)
  /// A position in a list: `i:0`.
  case index(Int)

  public struct KeyField: Hashable, Sendable {
    public let name: String
    public let value: JSONValue

    public init(name: String, value: JSONValue) {
      self.name = name
      self.value = value
    }
  }
}

// MARK: - Order

extension PathElement: Hashable, Comparable {
  public static func == (left: PathElement, right: PathElement) -> Bool {
    compare(left, right) == .same
  }

  public static func < (left: PathElement, right: PathElement) -> Bool {
    compare(left, right) == .before
  }

  public func hash(into hasher: inout Hasher) {
    switch self {
    case .field(let name): for byte in name.utf8 { hasher.combine(byte) }
    case .key(let fields): for field in fields { hasher.combine(field.value) }
    case .value(let value): hasher.combine(value)
    case .index(let index): hasher.combine(index)
    }
  }

  enum Order {
    case before
    case same
    case after
  }

  /// Orders elements as in `fieldsV1`: fields, then keys, values and indexes.
  static func compare(_ left: PathElement, _ right: PathElement) -> Order {
    switch (left, right) {
    case (.field(let left), .field(let right)): compare(left, right)
    case (.key(let left), .key(let right)): compare(left, right)
    case (.value(let left), .value(let right)): compare(left, right)
    case (.index(let left), .index(let right)):
      left == right ? .same : left < right ? .before : .after
    case (.field, _), (.key, .value), (.key, .index), (.value, .index): .before
    case (_, .field), (.value, .key), (.index, .key), (.index, .value): .after
    }
  }

  /// Compares the UTF-8 bytes, as Go compares strings.
  private static func compare(_ left: String, _ right: String) -> Order {
    let difference = left.compareBytes(to: right)
    return difference == 0 ? .same : difference < 0 ? .before : .after
  }

  private static func compare(_ left: [KeyField], _ right: [KeyField]) -> Order {
    for (left, right) in zip(left, right) {
      let byName = compare(left.name, right.name)
      if byName != .same { return byName }
      let byValue = compare(left.value, right.value)
      if byValue != .same { return byValue }
    }
    return left.count == right.count ? .same : left.count < right.count ? .before : .after
  }

  /// An arbitrary but deterministic total order: numbers by value, and strings by bytes.
  private static func compare(_ left: JSONValue, _ right: JSONValue) -> Order {
    switch (left, right) {
    case (.string(let left), .string(let right)): return compare(left, right)
    case (.number(let one), .number(let other)):
      if one == other { return .same }
      if let one = one.int64, let other = other.int64 { return one < other ? .before : .after }
      return compare(one.text, other.text)
    case (.null, _), (.bool, _), (.number, _), (.string, _), (.array, _), (.object, _):
      if left == right { return .same }
      let ranks = (left.rank, right.rank)
      if ranks.0 != ranks.1 { return ranks.0 < ranks.1 ? .before : .after }
      return compare(left.text(), right.text())
    }
  }
}

extension JSONValue {
  fileprivate var rank: Int {
    switch self {
    case .null: 0
    case .number: 1
    case .string: 2
    case .bool: 3
    case .array: 4
    case .object: 5
    }
  }
}

// MARK: - Text forms

extension PathElement {
  /// The form in error messages: `.replicas`, `[name="web"]`, `[="kubernetes"]`, `[0]`.
  var pathText: String {
    switch self {
    case .field(let name): ".\(name)"
    case .key(let fields):
      "[" + fields.map { "\($0.name)=\($0.value.text())" }.joined(separator: ",") + "]"
    case .value(let value): "[=\(value.text())]"
    case .index(let index): "[\(index)]"
    }
  }

  /// The member name in `fieldsV1`.
  var memberName: String {
    switch self {
    case .field(let name): "f:" + name
    case .key(let fields): Self.memberName(ofKey: fields)
    case .value(let value): "v:\(value.text())"
    case .index(let index): "i:\(index)"
    }
  }

  /// Writes `memberName` as a JSON string.
  func writeMemberName(into buffer: inout ByteBuffer) {
    // Most names need no escaping, and can be written without building a string.
    guard case .field(let name) = self, !Self.needsEscaping(name) else {
      return buffer.write(jsonString: memberName)
    }
    buffer.write("\"f:")
    buffer.write(name)
    buffer.write(UInt8(ascii: "\""))
  }

  private static func needsEscaping(_ name: String) -> Bool {
    name.utf8.span.containsAny { $0 < 0x20 || $0 == UInt8(ascii: "\"") || $0 == UInt8(ascii: "\\") }
  }

  private static func memberName(ofKey fields: [KeyField]) -> String {
    var buffer = ByteBuffer(capacity: 64)
    buffer.write("k:")
    JSONValue.object(JSONObject(fields.map { JSONObject.Member(name: $0.name, value: $0.value) }))
      .write(into: &buffer)
    return buffer.take().text
  }

  /// Parses a member name of `fieldsV1`. Returns nil for an unknown prefix, which a later version
  /// may define, so that the member is skipped.
  init?(memberName name: String) throws(FieldSetError) {
    let rest = String(name.utf8.dropFirst(2)) ?? ""
    if name.hasPrefix(bytes: "f:") {
      self = .field(rest)
    } else if name.utf8.starts(with: "v:".utf8) {
      self = .value(try Self.parseValue(rest, of: name))
    } else if name.utf8.starts(with: "i:".utf8) {
      guard let index = Int(rest) else { throw .malformed(name) }
      self = .index(index)
    } else if name.utf8.starts(with: "k:".utf8) {
      guard let object = try Self.parseValue(rest, of: name).object else { throw .malformed(name) }
      self = .key(
        object.members.map { KeyField(name: $0.name, value: $0.value) }
          .sorted { $0.name.utf8.lexicographicallyPrecedes($1.name.utf8) })
    } else {
      return nil
    }
  }

  private static func parseValue(_ text: String, of name: String) throws(FieldSetError) -> JSONValue
  {
    do throws(JSONError) {
      return try JSONValue(parsing: Bytes(text), options: JSONOptions(limitsCombiningMarks: true))
    } catch {
      throw .malformed(name)
    }
  }
}

/// An error in parsing a `fieldsV1`.
public enum FieldSetError: Error, Equatable, Sendable {
  /// A member's name is not a valid path element.
  case malformed(String)
  case notAnObject(String)
}
