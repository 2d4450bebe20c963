public import Base
import Objects

/// The UTC offset rules of a time zone, from 2025 on.
///
/// They are built into the program, so that all servers agree regardless of their hosts' files.
/// Times are seconds since 1970 and offsets are seconds east of UTC; both are multiples of a
/// minute.
public struct TimeZoneRules: Sendable {
  /// The offset before the first change.
  let offset: Int64
  /// The changes that follow no yearly rule, in order.
  var changes: [OffsetChange] = []
  /// The rules that repeat after the last of `changes`, sorted by month.
  var yearly: [YearlyChange] = []

  struct OffsetChange {
    let at: Int64
    let offset: Int64
  }

  /// A change on a day such as the last Sunday of March (POSIX `TZ`, `Mm.w.d`).
  struct YearlyChange {
    let month: Int64
    /// 1...4, or 5 for the month's last such weekday.
    let week: Int64
    /// 0 is Sunday.
    let weekday: Int64
    /// Seconds from that day's midnight in UTC. It may fall outside the day.
    let second: Int64
    let offset: Int64

    func change(in year: Int64) -> OffsetChange {
      let weekStart =
        week == 5
        ? CalendarDay.first(ofMonth: month + 1, year).number - 7
        : CalendarDay.first(ofMonth: month, year).number + 7 * (week - 1)
      let day = weekStart + (weekday + 7 - CalendarDay(number: weekStart).weekday) % 7
      return OffsetChange(at: day * CalendarDay.seconds + second, offset: offset)
    }
  }

  public static let utc = TimeZoneRules(offset: 0)

  private static let byName = {
    var zones: [Substring: TimeZoneRules] = [:]
    database { rules, names in
      for name in names.split(whereSeparator: \.isWhitespace) { zones[name] = rules }
    }
    return zones
  }()

  /// Finds a zone by its name in the IANA database, such as `Europe/Berlin`.
  public static func named(_ name: String) -> TimeZoneRules? { byName[name[...]] }

  /// Returns the error message of Go's time.LoadLocation for an unknown zone, or nil if the zone
  /// exists.
  static func validationError(_ name: String) -> String? {
    if name == "Local" || named(name) != nil { return nil }
    let isPath = name.hasPrefix(bytes: "/") || name.hasPrefix("\\") || name.contains(bytes: "..")
    return isPath ? "time: invalid location name" : "unknown time zone \(name)"
  }

  /// Formats a time in this zone, such as `2026-07-01T12:00:00+02:00`.
  public func rfc3339(_ time: WallTime) -> String {
    let offset = offsetPeriod(around: time.milliseconds / 1000).offset
    let text = time.adding(seconds: offset).rfc3339
    if offset == 0 { return text }
    let digits = [abs(offset) / 3600, abs(offset) / 60 % 60].map { $0 < 10 ? "0\($0)" : "\($0)" }
    return text.dropLast() + (offset < 0 ? "-" : "+") + digits.joined(separator: ":")
  }

  /// Returns the offset at a time, and the surrounding range in which it does not change.
  func offsetPeriod(around time: Int64) -> (times: Range<Int64>, offset: Int64) {
    let year = CalendarDay(containing: time).date.year
    let repeated = (year - 1...year + 1).flatMap { year in yearly.map { $0.change(in: year) } }
    let all = changes + repeated.filter { $0.at > changes.last?.at ?? .min }
    let previous = all.last { $0.at <= time } ?? OffsetChange(at: .min, offset: offset)
    let next = all.first { $0.at > time }
    return (previous.at..<(next?.at ?? .max), previous.offset)
  }
}
