import Base

/// One directive of Go's `fmt.Sprintf`, such as `%-8.2f`. As in Go, errors appear in the output.
struct GoFormatDirective {
  private let flags: Substring
  private let width: Int
  private let precision: Int?
  private let verb: Character

  static func sprintf(_ format: String, _ arguments: ArraySlice<TemplateValue>) -> String {
    var (result, rest, unused) = ("", format[...], arguments)
    while let character = rest.popFirst() {
      guard character == "%" else {
        result.append(character)
        continue
      }
      result += GoFormatDirective(consuming: &rest)?.format(consuming: &unused) ?? "%!(NOVERB)"
    }
    guard !unused.isEmpty else { return result }
    return result + "%!(EXTRA \(unused.map { "\($0.typeName)=\($0)" }.joined(separator: ", ")))"
  }

  /// Joins values as `fmt.Sprint` does, with a space between two values if neither is a string.
  static func sprint(_ values: [TemplateValue]) -> String {
    zip([.text("")] + values, values).map { before, value in
      before.isText || value.isText ? "\(value)" : " \(value)"
    }.joined()
  }

  private init?(consuming rest: inout Substring) {
    /// Consumes at most three of these characters. The limit is enough for a width or a precision,
    /// and bounds the output size.
    func consume(anyOf characters: String) -> Substring {
      let consumed = rest.prefix(3).prefix(while: characters.contains)
      rest.removeFirst(consumed.count)
      return consumed
    }
    flags = consume(anyOf: "+-0 ")
    width = Int(consume(anyOf: "0123456789")) ?? 0
    precision = consume(anyOf: ".").isEmpty ? nil : Int(consume(anyOf: "0123456789")) ?? 0
    guard let verb = rest.popFirst() else { return nil }
    self.verb = verb
  }

  private func format(consuming arguments: inout ArraySlice<TemplateValue>) -> String {
    if verb == "%" { return "%" }
    guard let value = arguments.popFirst() else { return "%!\(verb)(MISSING)" }
    return formatWithoutPadding(value).map(padded) ?? "%!\(verb)(\(value.typeName)=\(value))"
  }

  private func formatWithoutPadding(_ value: TemplateValue) -> String? {
    switch (verb, value) {
    case ("f", .number(let number)):
      applyingSignFlags(GoFloat.formatFixed(number, precision: precision ?? 6))
    case ("e", .number(let number)):
      applyingSignFlags(GoFloat.formatScientific(number, precision: precision ?? 6))
    case ("g", .number(let number)):
      applyingSignFlags(GoFloat.formatGeneral(number, precision: precision))
    case ("v", .number(let number)): GoFloat.formatGeneral(number, precision: precision)
    case ("d", .integer): applyingSignFlags(value.description)
    case ("s", .text(let text)): String(text.prefix(precision ?? .max))
    case ("q", .text(let text)): GoStringFormatting.quoted(text)
    case ("v", _), ("s", .labels), ("t", .bool): value.description
    default: nil
    }
  }

  private func applyingSignFlags(_ number: String) -> String {
    guard !number.hasPrefix("-"), !number.hasPrefix("+") else { return number }
    return (flags.contains("+") ? "+" : flags.contains(" ") ? " " : "") + number
  }

  private func padded(_ text: String) -> String {
    let missing = max(0, width - text.count)
    if flags.contains("-") { return text + String(repeating: " ", count: missing) }
    guard flags.contains("0"), text.last?.isNumber == true else {
      return String(repeating: " ", count: missing) + text
    }
    let sign = text.prefix(while: "+- ".contains)
    return sign + String(repeating: "0", count: missing) + text[sign.endIndex...]
  }
}
