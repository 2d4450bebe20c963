public import Base
import Objects

/// The times at which a CronJob starts a Job.
///
/// A Job starts at every minute whose local time matches. So, as in Kubernetes, a time that
/// daylight saving skips has no start, and a time that it repeats has two.
public struct CronSchedule: Sendable {
  let rule: Rule
  public let zone: TimeZoneRules

  enum Rule {
    case calendar(Fields)
    /// A fixed interval in seconds, at least 1.
    case every(Int64)
  }

  struct Fields {
    let minutes, hours, days, months, weekdays: Field

    /// If both the day of the month and the weekday are restricted, matching either is enough.
    func includes(_ day: CalendarDay) -> Bool {
      let date = day.date
      guard months.contains(date.month) else { return false }
      let (byDate, byWeekday) = (days.contains(date.day), weekdays.contains(day.weekday))
      return days.isWildcard || weekdays.isWildcard ? byDate && byWeekday : byDate || byWeekday
    }
  }

  struct Field {
    /// Bit n is set if the value n matches.
    var bits: UInt64 = 0
    var isWildcard = false

    func contains(_ number: some BinaryInteger) -> Bool { bits >> number & 1 == 1 }
  }

  /// A schedule syntax error, with Kubernetes' message.
  public struct ParseError: Error, Equatable {
    public let text: String
  }

  /// The search limit. The rarest day, 29 February, occurs within eight years.
  private static let horizonSeconds = 8 * 366 * CalendarDay.seconds

  /// Returns the first start after a time, or nil for a date that never occurs, such as 30
  /// February.
  public func nextStart(after time: WallTime) -> WallTime? {
    switch rule {
    case .every(let seconds): return Self.wallTime(Self.unixSeconds(time) + seconds)
    case .calendar(let fields):
      let first = Self.unixSeconds(time) / 60 * 60 + 60
      return findMatchingTime(fields, from: first, within: first...first + Self.horizonSeconds) {
        $0.upperBound
      }
    }
  }

  /// Returns the last start after `previous` that is due by `now`. It searches backwards from
  /// `now`, so the cost does not depend on the number of missed starts.
  public func latestStart(after previous: WallTime, by now: WallTime) -> WallTime? {
    let (previous, now) = (Self.unixSeconds(previous), Self.unixSeconds(now))
    guard previous < now else { return nil }
    switch rule {
    case .every(let seconds):
      return now - previous < seconds ? nil : Self.wallTime(now - (now - previous) % seconds)
    case .calendar(let fields):
      let earliest = max(previous + 1, now - Self.horizonSeconds)
      return findMatchingTime(fields, from: now / 60 * 60, within: earliest...now) {
        $0.lowerBound - 60
      }
    }
  }

  /// Finds a time that matches `fields`. It skips days, hours and minutes that do not, but never
  /// past a clock change. `skip` returns the minute at which to continue after a skipped range.
  private func findMatchingTime(
    _ fields: Fields, from start: Int64, within bounds: ClosedRange<Int64>,
    skip: (Range<Int64>) -> Int64
  ) -> WallTime? {
    // A field of only commas is valid but matches nothing, and would be searched minute by minute.
    guard fields.minutes.bits != 0, fields.hours.bits != 0 else { return nil }
    var time = start
    var period = zone.offsetPeriod(around: time)
    while bounds.contains(time) {
      if !period.times.contains(time) { period = zone.offsetPeriod(around: time) }
      let day = CalendarDay(containing: time + period.offset)
      let second = time + period.offset - day.number * CalendarDay.seconds
      let length: Int64
      if !fields.includes(day) {
        length = CalendarDay.seconds
      } else if !fields.hours.contains(second / 3600) {
        length = 3600
      } else if !fields.minutes.contains(second / 60 % 60) {
        length = 60
      } else {
        return Self.wallTime(time)
      }
      let begin = time - second % length
      time = skip((begin..<begin + length).clamped(to: period.times))
    }
    return nil
  }

  /// Returns seconds since 1970. Earlier times are clamped to 0.
  private static func unixSeconds(_ time: WallTime) -> Int64 { max(0, time.milliseconds / 1000) }

  private static func wallTime(_ seconds: Int64) -> WallTime {
    WallTime(milliseconds: 0).adding(seconds: seconds)
  }
}
