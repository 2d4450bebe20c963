/// The text of an expression, broken into lines as Prometheus' formatter breaks it.
struct FormattedExpression {
  private(set) var lines: [String]

  /// The maximum length of an expression on one line, excluding indentation.
  private static let lineBytesMax = 100

  init(_ text: String) { lines = [text] }

  /// Lays out `head(first, second)`.
  init(_ head: String, enclosing parts: [FormattedExpression]) {
    let flat = "\(head)(\(parts.map { $0.lines[0] }.joined(separator: ", ")))"
    let listed = parts.dropLast().map { $0.enclosedBy("", ",") } + parts.suffix(1)
    lines =
      Self.fitsOnOneLine(flat, parts) ? [flat] : [head + "("] + listed.flatMap(\.indented) + [")"]
  }

  /// Lays out `left sign right`.
  init(_ left: FormattedExpression, _ sign: String, _ right: FormattedExpression) {
    let flat = "\(left.lines[0]) \(sign) \(right.lines[0])"
    lines =
      Self.fitsOnOneLine(flat, [left, right]) ? [flat] : left.indented + [sign] + right.indented
  }

  func enclosedBy(_ prefix: String, _ suffix: String) -> FormattedExpression {
    var layout = self
    layout.lines[0] = prefix + lines[0].drop { $0 == " " && !prefix.isEmpty }
    layout.lines[lines.count - 1] += suffix
    return layout
  }

  private var indented: [String] { lines.map { "  " + $0 } }

  private static func fitsOnOneLine(_ flat: String, _ parts: [FormattedExpression]) -> Bool {
    flat.utf8.count <= lineBytesMax && parts.allSatisfy { $0.lines.count == 1 }
  }
}
