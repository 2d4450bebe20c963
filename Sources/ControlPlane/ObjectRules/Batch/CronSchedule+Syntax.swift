import Base
import Objects

/// Schedules are read as the library reads them that Kubernetes uses, with the same complaints
/// (robfig/cron ParseStandard).
extension CronSchedule {
  /// Reads five fields or a descriptor such as `@daily`. A leading `TZ=` or `CRON_TZ=`, which only
  /// old CronJobs have, overrules `zone`.
  public init(_ schedule: String, in zone: ZoneRules = .utc) throws(Problem) {
    var text = schedule[...]
    var zone = zone
    for prefix in ["TZ=", "CRON_TZ="] where text.hasPrefix(prefix) {
      let name = String(text.dropFirst(prefix.count).prefix { $0 != " " })
      if let complaint = ZoneRules.complaint(name) {
        throw Problem(text: "provided bad location \(name): \(complaint)")
      }
      zone = ZoneRules.named(name) ?? .utc
      text = text.drop { $0 != " " }.drop { $0 == " " }
    }
    if text.isEmpty { throw Problem(text: "empty spec string") }
    let rule = text.hasPrefix("@") ? try Self.descriptor(String(text)) : try Self.calendar(text)
    self.init(rule: rule, zone: zone)
  }

  private static func calendar(_ text: Substring) throws(Problem) -> Rule {
    let words = text.split(whereSeparator: \.isWhitespace)
    guard words.count == 5 else {
      throw Problem(
        text: "expected exactly 5 fields, found \(words.count): [\(words.joined(separator: " "))]")
    }
    var fields = Array(repeating: Field(), count: 5)
    for place in fields.indices {
      for part in words[place].split(byte: ",") {
        try add(String(part), within: bounds[place], to: &fields[place])
      }
    }
    return .calendar(
      Fields(
        minutes: fields[0], hours: fields[1], days: fields[2], months: fields[3],
        weekdays: fields[4]))
  }

  private struct Bounds {
    let min: Int
    let max: Int
    var names: [String: Int] = [:]
  }

  private static let bounds = [
    Bounds(min: 0, max: 59), Bounds(min: 0, max: 23), Bounds(min: 1, max: 31),
    Bounds(
      min: 1, max: 12,
      names: numbered(
        [
          "jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec",
        ], from: 1)),
    Bounds(
      min: 0, max: 6, names: numbered(["sun", "mon", "tue", "wed", "thu", "fri", "sat"], from: 0)),
  ]

  private static func numbered(_ names: [String], from first: Int) -> [String: Int] {
    Dictionary(uniqueKeysWithValues: names.enumerated().map { ($0.element, $0.offset + first) })
  }

  /// Adds one part of a field: `5`, `*`, `1-5`, `*/15`, `10-20/2`.
  private static func add(
    _ text: String, within bounds: Bounds, to field: inout Field
  ) throws(Problem) {
    let parts = text.split(byte: "/", omittingEmptySubsequences: false)
    let ends = parts[0].split(byte: "-", omittingEmptySubsequences: false)
    let isWildcard = ends[0] == "*" || ends[0] == "?"
    var (start, end) = (bounds.min, bounds.max)
    if !isWildcard {
      start = try number(ends[0], bounds.names)
      switch ends.count {
      case 1: end = parts.count == 1 ? start : bounds.max
      case 2: end = try number(ends[1], bounds.names)
      default: throw Problem(text: "too many hyphens: \(text)")
      }
    }
    guard parts.count <= 2 else { throw Problem(text: "too many slashes: \(text)") }
    let step = parts.count == 2 ? try number(parts[1], [:]) : 1
    if let complaint = orderComplaint(from: start, to: end, by: step, bounds, text) {
      throw Problem(text: complaint)
    }
    for value in start...end where (value - start) % step == 0 { field.bits |= 1 << value }
    if isWildcard, step == 1 { field.isWildcard = true }
  }

  private static func orderComplaint(
    from start: Int, to end: Int, by step: Int, _ bounds: Bounds, _ text: String
  ) -> String? {
    if start < bounds.min {
      return "beginning of range (\(start)) below minimum (\(bounds.min)): \(text)"
    }
    if end > bounds.max { return "end of range (\(end)) above maximum (\(bounds.max)): \(text)" }
    if start > end { return "beginning of range (\(start)) beyond end of range (\(end)): \(text)" }
    return step == 0 ? "step of range should be a positive number: \(text)" : nil
  }

  private static func number(
    _ text: Substring, _ names: [String: Int]
  ) throws(Problem) -> Int {
    if let named = names[text.lowercased()] { return named }
    guard let number = Int(text) else {
      let digits = text.utf8.first == UInt8(ascii: "-") ? text.dropFirst() : text
      let isNumber = !digits.isEmpty && digits.utf8.allSatisfy { (0x30...0x39).contains($0) }
      throw Problem(
        text:
          "failed to parse int from \(text): strconv.Atoi: parsing \(GoText.quoted(String(text)))"
          + ": \(isNumber ? "value out of range" : "invalid syntax")")
    }
    guard number >= 0 else {
      throw Problem(text: "negative number (\(number)) not allowed: \(text)")
    }
    return number
  }

  // MARK: - Descriptors

  private static let descriptors: [String: Substring] = [
    "@yearly": "0 0 1 1 *", "@annually": "0 0 1 1 *", "@monthly": "0 0 1 * *",
    "@weekly": "0 0 * * 0", "@daily": "0 0 * * *", "@midnight": "0 0 * * *",
    "@hourly": "0 * * * *",
  ]

  private static func descriptor(_ text: String) throws(Problem) -> Rule {
    if let fields = descriptors[text] { return try calendar(fields) }
    let every = "@every "
    guard text.hasPrefix(every) else { throw Problem(text: "unrecognized descriptor: \(text)") }
    let duration = String(text.dropFirst(every.count))
    guard let nanoseconds = Duration(goText: duration)?.nanoseconds else {
      throw Problem(text: "failed to parse duration \(text): time: \(durationComplaint(duration))")
    }
    return .every(max(1, nanoseconds / 1_000_000_000))
  }

  /// Says what is wrong with a text that is no duration.
  private static func durationComplaint(_ text: String) -> String {
    func isNumeric(_ character: Character) -> Bool { "0123456789.".contains(character) }
    let whole = "duration \(GoText.quoted(text))"
    var rest = text.dropFirst(text.first == "-" || text.first == "+" ? 1 : 0)
    while Double(rest.prefix(while: isNumeric)) != nil {
      rest = rest.drop(while: isNumeric)
      let unit = String(rest.prefix { !isNumeric($0) })
      if unit.isEmpty { return "missing unit in \(whole)" }
      if Duration(goText: "1" + unit) == nil {
        return "unknown unit \(GoText.quoted(unit)) in \(whole)"
      }
      rest = rest.dropFirst(unit.count)
    }
    return "invalid \(whole)"
  }
}
