import Base
import HTTP

extension HeaderFields {
  /// Appends one `Warning` header for each text (RFC 7234 §5.5, code 299), which kubectl prints.
  mutating func append(warnings: [String]) {
    for warning in Self.limitedWarnings(warnings) {
      append("warning", Bytes("299 - \(Self.quoted(warning))"))
    }
  }

  /// If the warnings of a response exceed this many characters, each is truncated to
  /// `truncatedLength` and those beyond the limit are dropped (apiserver
  /// filters.WithWarningRecorder).
  private static let scalarsMax = 4096
  private static let truncatedLength = 256

  private static func limitedWarnings(_ warnings: [String]) -> [String] {
    var seen: Set<String> = []
    let distinct = warnings.filter { seen.insert($0).inserted }
    guard distinct.reduce(0, { $0 + $1.unicodeScalars.count }) > scalarsMax else { return distinct }
    var truncatedWarnings: [String] = []
    var count = 0
    for warning in distinct where count < scalarsMax {
      let cut = warning.unicodeScalars.prefix(truncatedLength)
      truncatedWarnings.append(String(cut))
      count += cut.count
    }
    return truncatedWarnings
  }

  /// A quoted-string (RFC 9110 §5.6.4) on one line.
  private static func quoted(_ text: String) -> String {
    var quoted = "\""
    for scalar in text.unicodeScalars {
      switch scalar {
      case "\"", "\\": quoted += "\\\(scalar)"
      case _ where scalar.value < 0x20 || scalar.value == 0x7F: quoted += " "
      default: quoted.unicodeScalars.append(scalar)
      }
    }
    return quoted + "\""
  }
}
