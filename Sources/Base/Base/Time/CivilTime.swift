/// Year, month, day and time of day in UTC, by the proleptic Gregorian calendar.
public struct CivilTime: Hashable, Sendable {
  public let year: Int64
  /// 1...12.
  public let month: Int
  /// 1...31.
  public let day: Int
  public let hour: Int
  public let minute: Int
  public let second: Int
  public let millisecond: Int

  public init(_ time: WallTime) {
    let millisecondsPerDay: Int64 = 86_400_000
    var days = time.milliseconds / millisecondsPerDay
    var rest = time.milliseconds % millisecondsPerDay
    if rest < 0 {
      rest += millisecondsPerDay
      days -= 1
    }
    // Years start in March, so that the leap day is last. An era is the calendar's 400-year cycle.
    let shifted = days + 719_468
    let era = (shifted >= 0 ? shifted : shifted - 146_096) / 146_097
    let dayOfEra = shifted - era * 146_097
    let leapDays = dayOfEra / 1_460 - dayOfEra / 36_524 + dayOfEra / 146_096
    let yearOfEra = (dayOfEra - leapDays) / 365
    let dayOfYear = dayOfEra - (365 * yearOfEra + yearOfEra / 4 - yearOfEra / 100)
    let marchMonth = (5 * dayOfYear + 2) / 153
    day = Int(dayOfYear - (153 * marchMonth + 2) / 5 + 1)
    month = Int(marchMonth < 10 ? marchMonth + 3 : marchMonth - 9)
    year = yearOfEra + era * 400 + (month <= 2 ? 1 : 0)
    hour = Int(rest / 3_600_000)
    minute = Int(rest / 60_000 % 60)
    second = Int(rest / 1000 % 60)
    millisecond = Int(rest % 1000)
  }
}

extension CivilTime: CustomStringConvertible {
  /// RFC 3339 section 5.6 with milliseconds: `2026-11-22T17:30:00.123Z`.
  public var description: String { text(fractionDigits: 3) }

  /// Formats the time like `description`, with this many fractional digits: 0, or at least 3. Times
  /// have millisecond precision, so digits after the third are 0.
  func text(fractionDigits: Int) -> String {
    // Written byte by byte for speed, because every status report and managed fields entry has
    // several times.
    var text: [UInt8] = []
    text.reserveCapacity(30)
    Self.writePadded(Int(year), digits: 4, into: &text)
    Self.writePadded(month, digits: 2, after: "-", into: &text)
    Self.writePadded(day, digits: 2, after: "-", into: &text)
    Self.writePadded(hour, digits: 2, after: "T", into: &text)
    Self.writePadded(minute, digits: 2, after: ":", into: &text)
    Self.writePadded(second, digits: 2, after: ":", into: &text)
    if fractionDigits > 0 {
      Self.writePadded(millisecond, digits: 3, after: ".", into: &text)
      for _ in 3..<fractionDigits { text.append(UInt8(ascii: "0")) }
    }
    text.append(UInt8(ascii: "Z"))
    return String(decoding: text, as: UTF8.self)
  }

  /// Writes a number padded with zeros to at least `digits` digits.
  private static func writePadded(
    _ number: Int, digits: Int, after mark: Unicode.Scalar? = nil, into text: inout [UInt8]
  ) {
    if let mark { text.append(UInt8(ascii: mark)) }
    if number < 0 { text.append(UInt8(ascii: "-")) }
    let size = number.magnitude
    var unit: UInt = 1
    for _ in 1..<digits { unit *= 10 }
    while size / unit >= 10 { unit *= 10 }
    while unit > 0 {
      text.append(UInt8(ascii: "0") + UInt8(size / unit % 10))
      unit /= 10
    }
  }
}
