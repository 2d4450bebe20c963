import Base

/// A parsed format string of the `format` function.
struct FormatString {
  private(set) var clauses: [Clause] = []
  /// The literal text before each clause, and after the last one.
  private var literals = [""]

  /// A clause such as `%d` or `%.2f`.
  struct Clause {
    let verb: Unicode.Scalar
    let precision: Int

    /// The argument types that each verb accepts, except `%s`, which has no restriction. `name`
    /// describes the verb and `words` describes the types in error messages.
    private static let rules: [Unicode.Scalar: (name: String, types: [CELType], words: String)] =
      [
        "d": ("decimal", [.int, .uint], "integers"), "o": ("octal", [.int, .uint], "integers"),
        "b": ("binary", [.int, .uint, .bool], "integers and bools"),
        "x": ("hex", [.int, .uint, .string, .bytes], "integers, byte buffers, and strings"),
        "X": ("hex", [.int, .uint, .string, .bytes], "integers, byte buffers, and strings"),
        "f": ("fixed-point", [.double], "doubles"), "e": ("scientific", [.double], "doubles"),
      ]

    func typeError(to type: CELType) -> String? {
      guard let rule = Self.rules[verb], type != .dyn, !rule.types.contains(type) else {
        return nil
      }
      return
        "error during formatting: \(rule.name) clause can only be used on \(rule.words), was given \(type)"
    }

    fileprivate func formattedText(of value: Value) throws(CELRuntimeError) -> String {
      if let message = typeError(to: value.shallowType) { throw .failed(message) }
      switch (verb, value) {
      case ("s", _), ("d", _): return value.plainText
      case (_, .double(let number)): return formattedText(of: number)
      case (_, .bool(let flag)): return flag ? "1" : "0"
      case (_, .string(let bytes)), (_, .bytes(let bytes)):
        return verb == "X" ? Hex.encode(bytes).uppercased() : Hex.encode(bytes)
      default:
        return String(
          value.integerValue ?? 0, radix: verb == "b" ? 2 : verb == "o" ? 8 : 16,
          uppercase: verb == "X")
      }
    }

    /// Kubernetes writes the exponent as a superscript: 1.5×10⁰³.
    private func formattedText(of number: Double) -> String {
      guard verb == "e", number.isFinite else {
        return GoFloat.formatFixed(number, precision: precision)
      }
      let parts = GoFloat.formatScientific(number, precision: precision).split(byte: "e")
      let superscript = parts[1].compactMap(\.wholeNumberValue).map { Array("⁰¹²³⁴⁵⁶⁷⁸⁹")[$0] }
      return parts[0] + "×10" + (parts[1].first == "-" ? "⁻" : "") + String(superscript)
    }
  }

  private static let precisionMax = 100

  /// Throws if a clause is invalid, or if there are more clauses than arguments.
  init(_ text: Bytes, argumentCount: Int) throws(CELRuntimeError) {
    func parseError(_ reason: String) -> CELRuntimeError {
      .failed("could not parse formatting clause: " + reason)
    }
    var rest = text.text.unicodeScalars[...]
    while let scalar = rest.popFirst() {
      guard scalar == "%", rest.first != "%" else {
        literals[literals.count - 1].unicodeScalars.append(scalar)
        if scalar == "%" { rest = rest.dropFirst() }
        continue
      }
      var precision = 6
      if rest.first == "." {
        let digits = rest.dropFirst().prefix { ("0"..."9").contains($0) }
        guard let count = Int(String(digits)), count <= Self.precisionMax else {
          throw parseError("expected a precision of 0 to \(Self.precisionMax)")
        }
        (precision, rest) = (count, rest[digits.endIndex...])
      }
      guard let verb = rest.popFirst() else { throw .failed("unexpected end of string") }
      guard "sdobxXfe".unicodeScalars.contains(verb) else {
        throw parseError("unrecognized formatting clause \"\(verb)\"")
      }
      guard clauses.count < argumentCount else {
        throw .failed("index \(clauses.count) out of range")
      }
      clauses.append(Clause(verb: verb, precision: precision))
      literals.append("")
    }
  }

  func formattedText(of arguments: [Value]) throws(CELRuntimeError) -> String {
    var text = literals[0]
    for (index, clause) in clauses.enumerated() {
      text += try clause.formattedText(of: arguments[index]) + literals[index + 1]
    }
    return text
  }
}
