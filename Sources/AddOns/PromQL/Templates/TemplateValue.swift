import Base
import JSON

/// A value within a template.
enum TemplateValue: Equatable, Sendable, CustomStringConvertible {
  case bool(Bool)
  case integer(Int)
  case number(Double)
  case text(String)
  case labels(Labels)
  case list([TemplateValue])
  /// The template's data, or a sample. Both have the fields `Labels` and `Value`.
  case record([String: TemplateValue])
  /// A JSON object or null. Other JSON values are converted to the cases above.
  case json(JSONValue)

  init(sample series: TimeSeries) {
    self = .record(["Labels": .labels(series.labels), "Value": .number(series.samples[0].value)])
  }

  /// Writes the value as Go's `%v` does.
  var description: String {
    switch self {
    case .bool(let flag): String(flag)
    case .integer(let integer): String(integer)
    case .number(let number): GoFloat.formatGeneral(number)
    case .text(let text): text
    case .labels(let labels):
      "map[\(labels.pairs.map { "\($0.name):\($0.value)" }.joined(separator: " "))]"
    case .list(let list): "[\(list.map(\.description).joined(separator: " "))]"
    case .json(.null): "<no value>"
    case .json: "map[\(members.map { "\($0):\($1)" }.joined(separator: " "))]"
    case .record(let fields):
      "{\(["Labels", "Value"].compactMap { fields[$0]?.description }.joined(separator: " "))}"
    }
  }

  var typeName: String {
    switch self {
    case .bool: "bool"
    case .integer: "int"
    case .number: "float64"
    case .text: "string"
    case .labels: "map[string]string"
    case .list: "list"
    case .record: "struct"
    case .json: "map"
    }
  }

  /// The truth value in `if` and `with`. Zero and empty values are false.
  var isTrue: Bool {
    switch self {
    case .bool(let flag): flag
    case .integer(let integer): integer != 0
    case .number(let number): number != 0
    case .text(let text): !text.isEmpty
    case .labels(let labels): !labels.pairs.isEmpty
    case .list(let list): !list.isEmpty
    case .record: true
    case .json(let value): value.object?.isEmpty == false
    }
  }

  var isText: Bool { if case .text = self { true } else { false } }

  func asText() throws(TemplateError) -> String {
    guard isText else { throw .wrongType(expected: "string", got: typeName) }
    return description
  }

  /// Converts the value to a number. A numeric string is accepted, because labels are strings.
  func asNumber() throws(TemplateError) -> Double {
    if case .number(let number) = self { return number }
    guard let number = Double(description) else {
      throw .wrongType(expected: "number", got: typeName)
    }
    return number
  }

  /// Evaluates `.name` on this value. A missing label is the empty string.
  func field(_ name: String) throws(TemplateError) -> TemplateValue {
    if let result = try callMethod(name) { return result }
    if case .labels(let labels) = self { return .text(labels[name]) }
    if case .json(let object) = self { return TemplateValue(object[name] ?? .null) }
    guard case .record(let fields) = self, let value = fields[name] else {
      throw .noField(name, type: typeName)
    }
    return value
  }

  /// Returns a list's elements with their indices, or labels with their names.
  func elements() throws(TemplateError) -> [(key: TemplateValue, element: TemplateValue)] {
    if case .list(let list) = self { return list.enumerated().map { (.integer($0), $1) } }
    if case .json = self { return members }
    guard case .labels(let labels) = self else { throw .wrongType(expected: "list", got: typeName) }
    return labels.pairs.map { (.text($0.name), .text($0.value)) }
  }

  func element(at key: TemplateValue) throws(TemplateError) -> TemplateValue {
    guard case .list(let list) = self, case .integer(let index) = key else {
      return try field(try key.asText())
    }
    guard list.indices.contains(index) else { throw .outOfRange }
    return list[index]
  }

  /// Unlike in Go, an integer can be compared with a float, so that `gt $value 5` works.
  func isLess(than other: TemplateValue) throws(TemplateError) -> Bool {
    isText ? try description < other.asText() : try asNumber() < other.asNumber()
  }

  func isAtMost(_ other: TemplateValue) throws(TemplateError) -> Bool {
    try isLess(than: other) ? true : try isSame(as: other)
  }

  func isSame(as other: TemplateValue) throws(TemplateError) -> Bool {
    typeName == other.typeName ? self == other : try asNumber() == other.asNumber()
  }
}
