import Base

/// Reads Prometheus' durations and times as milliseconds.
public enum MillisecondParser {
  /// The maximum of a Go duration: 292 years.
  private static let durationMax = Int64.max / 1_000_000
  private static let units: [(name: Substring, milliseconds: Int64)] = [
    ("y", 31_536_000_000), ("w", 604_800_000), ("d", 86_400_000), ("h", 3_600_000), ("m", 60_000),
    ("s", 1000), ("ms", 1),
  ]

  /// Parses `0`, or integers with units in descending order, such as `1h30m`. Returns nil for other
  /// strings.
  public static func parseDuration(_ text: String) -> Int64? {
    if text == "0" { return 0 }
    var (rest, smallerUnits, total) = (text[...], units[...], Int64(0))
    repeat {
      let digits = rest.prefix(while: \.isNumber)
      let name = rest[digits.endIndex...].prefix(while: \.isLetter)
      smallerUnits = smallerUnits.drop { $0.name != name }
      guard let unit = smallerUnits.popFirst(), let count = Int64(digits),
        count <= (durationMax - total) / unit.milliseconds
      else { return nil }
      total += count * unit.milliseconds
      rest = rest[name.endIndex...]
    } while !rest.isEmpty
    return total
  }

  /// Formats a non-negative duration. Years and weeks are used only if they leave no remainder.
  public static func text(ofDuration milliseconds: Int64) -> String {
    var (text, rest) = ("", milliseconds)
    for unit in units where rest >= unit.milliseconds {
      if ["y", "w"].contains(unit.name), !rest.isMultiple(of: unit.milliseconds) { continue }
      text += "\(rest / unit.milliseconds)\(unit.name)"
      rest %= unit.milliseconds
    }
    return text.isEmpty ? "0s" : text
  }

  /// Rounds seconds to milliseconds. Returns nil outside of `QueryLimits.times`.
  public static func fromSeconds(_ seconds: Double) -> Int64? {
    Int64(exactly: (seconds * 1000).rounded()).flatMap { QueryLimits.times.contains($0) ? $0 : nil }
  }
}

extension Int64 {
  var inSeconds: Double { Double(self) / 1000 }
}
