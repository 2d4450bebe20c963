import JSON

extension TemplateValue {
  init(_ json: JSONValue) {
    switch json {
    case .bool(let flag): self = .bool(flag)
    case .number:
      // Parse the number's text, because Swift 6.3.1's optimizer crashes here on `int64` followed
      // by `double`.
      let digits = json.text()
      self = Int(digits).map { .integer($0) } ?? .number(Double(digits) ?? .nan)
    case .string(let text): self = .text(text)
    case .array(let elements): self = .list(elements.map { TemplateValue($0) })
    case .object, .null: self = .json(json)
    }
  }

  static func fields(of object: JSONValue) -> [String: TemplateValue] {
    Dictionary((object.object?.members ?? []).map { ($0.name, TemplateValue($0.value)) }) { $1 }
  }

  /// The members of a JSON object, sorted by key as Go templates range over a map.
  var members: [(key: TemplateValue, element: TemplateValue)] {
    Self.fields(of: asJSON).sorted { $0.key < $1.key }.map { (.text($0), $1) }
  }

  var asJSON: JSONValue {
    switch self {
    case .bool(let flag): .bool(flag)
    case .integer(let integer): .number(JSONNumber(Int64(integer)))
    case .number(let number): JSONNumber(number).map(JSONValue.number) ?? .null
    case .text, .labels, .record: .string(description)
    case .list(let list): .array(list.map(\.asJSON))
    case .json(let value): value
    }
  }
}
