import Base

/// Formats numbers as the `humanize...` functions of Prometheus templates do.
enum HumanizeFormatter {
  static func formatWithSIPrefix(_ number: Double) -> String {
    guard number.magnitude < 1, number != 0 else { return formatScaled(number, by: 1000, mark: "") }
    var (value, prefix) = (number, "")
    for smaller in "munpfazy" where value.magnitude < 1 {
      (value, prefix) = (value * 1000, String(smaller))
    }
    return formatFourSignificantDigits(value) + prefix
  }

  static func formatWithBinaryPrefix(_ number: Double) -> String {
    formatScaled(number, by: 1024, mark: "i")
  }

  static func percentage(_ ratio: Double) -> String {
    formatFourSignificantDigits(ratio * 100) + "%"
  }

  static func duration(_ seconds: Double) -> String {
    guard let totalSeconds = Int(exactly: seconds.magnitude.rounded(.down)) else {
      return formatFourSignificantDigits(seconds)
    }
    guard totalSeconds >= 60 else { return formatWithSIPrefix(seconds) + "s" }
    let counts = [
      totalSeconds / 86_400, totalSeconds / 3600 % 24, totalSeconds / 60 % 60, totalSeconds % 60,
    ]
    let parts = zip(counts, "dhms").drop { $0.0 == 0 }.map { "\($0)\($1)" }
    return (seconds < 0 ? "-" : "") + parts.joined(separator: " ")
  }

  static func timestamp(_ seconds: Double) -> String {
    guard let nanoseconds = Int64(exactly: (seconds * 1e9).rounded(.towardZero)) else {
      return formatFourSignificantDigits(seconds)
    }
    var text = CivilTime(WallTime(milliseconds: nanoseconds / 1_000_000)).description.dropLast()
    while text.last == "0" { text.removeLast() }
    if text.last == "." { text.removeLast() }
    return String(text.map { $0 == "T" ? " " : $0 }) + " +0000 UTC"
  }

  private static func formatScaled(_ number: Double, by base: Double, mark: String) -> String {
    var (value, prefix) = (number, "")
    for larger in "kMGTPEZY" where value.isFinite && value.magnitude >= base {
      (value, prefix) = (value / base, String(larger) + mark)
    }
    return formatFourSignificantDigits(value) + prefix
  }

  private static func formatFourSignificantDigits(_ number: Double) -> String {
    GoFloat.formatGeneral(number, precision: 4)
  }
}
