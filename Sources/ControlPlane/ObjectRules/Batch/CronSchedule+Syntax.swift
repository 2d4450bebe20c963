import Base
import Objects

/// Parses schedules like the library that Kubernetes uses, with the same error messages
/// (robfig/cron ParseStandard).
extension CronSchedule {
  /// Parses five fields or a descriptor such as `@daily`. A leading `TZ=` or `CRON_TZ=`, which only
  /// old CronJobs have, overrides `zone`.
  public init(_ schedule: String, in zone: TimeZoneRules = .utc) throws(ParseError) {
    var text = schedule[...]
    var zone = zone
    for prefix in ["TZ=", "CRON_TZ="] where text.hasPrefix(prefix) {
      let name = String(text.dropFirst(prefix.count).prefix { $0 != " " })
      if let message = TimeZoneRules.validationError(name) {
        throw ParseError(text: "provided bad location \(name): \(message)")
      }
      zone = TimeZoneRules.named(name) ?? .utc
      text = text.drop { $0 != " " }.drop { $0 == " " }
    }
    if text.isEmpty { throw ParseError(text: "empty spec string") }
    let rule =
      text.hasPrefix("@")
      ? try Self.parseDescriptor(String(text)) : try Self.parseCalendarFields(text)
    self.init(rule: rule, zone: zone)
  }

  private static func parseCalendarFields(_ text: Substring) throws(ParseError) -> Rule {
    let fieldTexts = text.split(whereSeparator: \.isWhitespace)
    guard fieldTexts.count == 5 else {
      throw ParseError(
        text:
          "expected exactly 5 fields, found \(fieldTexts.count): [\(fieldTexts.joined(separator: " "))]"
      )
    }
    var fields = Array(repeating: Field(), count: 5)
    for position in fields.indices {
      for part in fieldTexts[position].split(byte: ",") {
        try addFieldPart(String(part), within: bounds[position], to: &fields[position])
      }
    }
    return .calendar(
      Fields(
        minutes: fields[0], hours: fields[1], days: fields[2], months: fields[3],
        weekdays: fields[4]))
  }

  private struct FieldBounds {
    let min: Int
    let max: Int
    var names: [String: Int] = [:]
  }

  private static let bounds = [
    FieldBounds(min: 0, max: 59), FieldBounds(min: 0, max: 23), FieldBounds(min: 1, max: 31),
    FieldBounds(
      min: 1, max: 12,
      names: numbersByName(
        [
          "jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec",
        ], from: 1)),
    FieldBounds(
      min: 0, max: 6,
      names: numbersByName(["sun", "mon", "tue", "wed", "thu", "fri", "sat"], from: 0)),
  ]

  private static func numbersByName(_ names: [String], from first: Int) -> [String: Int] {
    Dictionary(uniqueKeysWithValues: names.enumerated().map { ($0.element, $0.offset + first) })
  }

  /// Adds one part of a field: `5`, `*`, `1-5`, `*/15`, `10-20/2`.
  private static func addFieldPart(
    _ text: String, within bounds: FieldBounds, to field: inout Field
  ) throws(ParseError) {
    let parts = text.split(byte: "/", omittingEmptySubsequences: false)
    let ends = parts[0].split(byte: "-", omittingEmptySubsequences: false)
    let isWildcard = ends[0] == "*" || ends[0] == "?"
    var (start, end) = (bounds.min, bounds.max)
    if !isWildcard {
      start = try parseNumber(ends[0], bounds.names)
      switch ends.count {
      case 1: end = parts.count == 1 ? start : bounds.max
      case 2: end = try parseNumber(ends[1], bounds.names)
      default: throw ParseError(text: "too many hyphens: \(text)")
      }
    }
    guard parts.count <= 2 else { throw ParseError(text: "too many slashes: \(text)") }
    let step = parts.count == 2 ? try parseNumber(parts[1], [:]) : 1
    if let message = rangeError(from: start, to: end, by: step, bounds, text) {
      throw ParseError(text: message)
    }
    for value in start...end where (value - start) % step == 0 { field.bits |= 1 << value }
    if isWildcard, step == 1 { field.isWildcard = true }
  }

  private static func rangeError(
    from start: Int, to end: Int, by step: Int, _ bounds: FieldBounds, _ text: String
  ) -> String? {
    if start < bounds.min {
      return "beginning of range (\(start)) below minimum (\(bounds.min)): \(text)"
    }
    if end > bounds.max { return "end of range (\(end)) above maximum (\(bounds.max)): \(text)" }
    if start > end { return "beginning of range (\(start)) beyond end of range (\(end)): \(text)" }
    return step == 0 ? "step of range should be a positive number: \(text)" : nil
  }

  private static func parseNumber(
    _ text: Substring, _ names: [String: Int]
  ) throws(ParseError) -> Int {
    if let named = names[text.lowercased()] { return named }
    guard let number = Int(text) else {
      let digits = text.utf8.first == UInt8(ascii: "-") ? text.dropFirst() : text
      let isNumber = !digits.isEmpty && digits.utf8.allSatisfy { (0x30...0x39).contains($0) }
      throw ParseError(
        text:
          "failed to parse int from \(text): strconv.Atoi: parsing \(GoStringFormatting.quoted(String(text)))"
          + ": \(isNumber ? "value out of range" : "invalid syntax")")
    }
    guard number >= 0 else {
      throw ParseError(text: "negative number (\(number)) not allowed: \(text)")
    }
    return number
  }

  // MARK: - Descriptors

  private static let descriptors: [String: Substring] = [
    "@yearly": "0 0 1 1 *", "@annually": "0 0 1 1 *", "@monthly": "0 0 1 * *",
    "@weekly": "0 0 * * 0", "@daily": "0 0 * * *", "@midnight": "0 0 * * *",
    "@hourly": "0 * * * *",
  ]

  private static func parseDescriptor(_ text: String) throws(ParseError) -> Rule {
    if let fields = descriptors[text] { return try parseCalendarFields(fields) }
    let every = "@every "
    guard text.hasPrefix(every) else { throw ParseError(text: "unrecognized descriptor: \(text)") }
    let duration = String(text.dropFirst(every.count))
    guard let nanoseconds = Duration(goText: duration)?.nanoseconds else {
      throw ParseError(text: "failed to parse duration \(text): time: \(durationError(duration))")
    }
    return .every(max(1, nanoseconds / 1_000_000_000))
  }

  private static func durationError(_ text: String) -> String {
    func isNumeric(_ character: Character) -> Bool { "0123456789.".contains(character) }
    let subject = "duration \(GoStringFormatting.quoted(text))"
    var rest = text.dropFirst(text.first == "-" || text.first == "+" ? 1 : 0)
    while Double(rest.prefix(while: isNumeric)) != nil {
      rest = rest.drop(while: isNumeric)
      let unit = String(rest.prefix { !isNumeric($0) })
      if unit.isEmpty { return "missing unit in \(subject)" }
      if Duration(goText: "1" + unit) == nil {
        return "unknown unit \(GoStringFormatting.quoted(unit)) in \(subject)"
      }
      rest = rest.dropFirst(unit.count)
    }
    return "invalid \(subject)"
  }
}
