/// The text of an expression, broken into lines as Prometheus' formatter breaks it.
struct Layout {
  private(set) var lines: [String]

  /// The maximum length of an expression on one line, excluding indentation.
  private static let lineBytesMax = 100

  init(_ text: String) {
    lines = [text]
  }

  /// Lays out `head(first, second)`.
  init(_ head: String, enclosing parts: [Layout]) {
    let flat = "\(head)(\(parts.map { $0.lines[0] }.joined(separator: ", ")))"
    let listed = parts.dropLast().map { $0.between("", ",") } + parts.suffix(1)
    lines = Self.fits(flat, parts) ? [flat] : [head + "("] + listed.flatMap(\.indented) + [")"]
  }

  /// Lays out `left sign right`.
  init(_ left: Layout, _ sign: String, _ right: Layout) {
    let flat = "\(left.lines[0]) \(sign) \(right.lines[0])"
    lines = Self.fits(flat, [left, right]) ? [flat] : left.indented + [sign] + right.indented
  }

  func between(_ prefix: String, _ suffix: String) -> Layout {
    var layout = self
    layout.lines[0] = prefix + lines[0].drop { $0 == " " && !prefix.isEmpty }
    layout.lines[lines.count - 1] += suffix
    return layout
  }

  private var indented: [String] { lines.map { "  " + $0 } }

  private static func fits(_ flat: String, _ parts: [Layout]) -> Bool {
    flat.utf8.count <= lineBytesMax && parts.allSatisfy { $0.lines.count == 1 }
  }
}
