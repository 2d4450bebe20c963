/// RFC 3339 section 5.6, as Kubernetes writes it: `Time` with no fractional digits, `MicroTime`
/// with six, and logs with nine.
extension WallTime {
  public var rfc3339: String { CivilTime(self).text(fractionDigits: 0) }

  public var rfc3339Micro: String { CivilTime(self).text(fractionDigits: 6) }

  public var rfc3339Nano: String { CivilTime(self).text(fractionDigits: 9) }

  /// Returns nil if the text is malformed, or names a day that does not exist. Digits below a
  /// millisecond are dropped, and a leap second counts as the second before it.
  public init?(rfc3339 text: String) {
    var digits = DateScanner(text)
    guard let year = digits.readDigits(4), digits.consume("-"), let month = digits.readDigits(2),
      digits.consume("-"), let day = digits.readDigits(2),
      digits.consume("T") || digits.consume("t"),
      let hour = digits.readDigits(2), digits.consume(":"), let minute = digits.readDigits(2),
      digits.consume(":"), let second = digits.readDigits(2), (1...12).contains(month),
      (1...Self.days(inMonth: month, of: year)).contains(day), hour < 24, minute < 60, second <= 60
    else { return nil }
    guard let milliseconds = digits.consume(".") ? digits.readFractionMilliseconds() : 0,
      let offsetMinutes = digits.readZoneOffsetMinutes(), digits.isAtEnd
    else { return nil }
    let minutes =
      (Self.daysSinceEpoch(toYear: year, month: month, day: day) * 24 + hour) * 60 + minute
    let seconds = (minutes - offsetMinutes) * 60 + min(second, 59)
    self.init(milliseconds: seconds * 1000 + milliseconds)
  }

  private static func days(inMonth month: Int64, of year: Int64) -> Int64 {
    let isLeap = year % 4 == 0 && (year % 100 != 0 || year % 400 == 0)
    switch month {
    case 2: return isLeap ? 29 : 28
    case 4, 6, 9, 11: return 30
    default: return 31
    }
  }

  /// Returns the days since 1970-01-01, using years that start in March. It is the inverse of
  /// `CivilTime`.
  private static func daysSinceEpoch(toYear year: Int64, month: Int64, day: Int64) -> Int64 {
    let shifted = month <= 2 ? year - 1 : year
    let era = (shifted >= 0 ? shifted : shifted - 399) / 400
    let yearOfEra = shifted - era * 400
    let dayOfYear = (153 * (month + (month > 2 ? -3 : 9)) + 2) / 5 + day - 1
    let dayOfEra = yearOfEra * 365 + yearOfEra / 4 - yearOfEra / 100 + dayOfYear
    return era * 146_097 + dayOfEra - 719_468
  }
}

private struct DateScanner {
  private var rest: String.UTF8View.Iterator
  /// The next byte to read, or nil at the end.
  private var current: UInt8?

  init(_ text: String) {
    rest = text.utf8.makeIterator()
    current = rest.next()
  }

  var isAtEnd: Bool { current == nil }

  mutating func consume(_ character: Unicode.Scalar) -> Bool {
    guard current == UInt8(ascii: character) else { return false }
    current = rest.next()
    return true
  }

  /// Returns nil, and stops at the byte, if one is not a digit.
  mutating func readDigits(_ count: Int) -> Int64? {
    var value: Int64 = 0
    for _ in 0..<count {
      guard let byte = current, byte.isDigit else { return nil }
      value = value * 10 + Int64(byte - 0x30)
      current = rest.next()
    }
    return value
  }

  /// Reads one or more fractional digits as milliseconds.
  mutating func readFractionMilliseconds() -> Int64? {
    var value: Int64 = 0
    var count = 0
    while let digit = readDigits(1) {
      if count < 3 { value = value * 10 + digit }
      count += 1
    }
    guard count > 0 else { return nil }
    for _ in count..<max(count, 3) { value *= 10 }
    return value
  }

  /// Reads a time zone offset, in minutes east of UTC.
  mutating func readZoneOffsetMinutes() -> Int64? {
    if consume("Z") || consume("z") { return 0 }
    let isWest = consume("-")
    guard isWest || consume("+"), let hours = readDigits(2), consume(":"),
      let minutes = readDigits(2), hours < 24, minutes < 60
    else { return nil }
    return (hours * 60 + minutes) * (isWest ? -1 : 1)
  }
}
