import Base
import Objects

/// A day of the Gregorian calendar.
struct CalendarDay {
  /// Days since 1970-01-01.
  let number: Int64

  static let seconds: Int64 = 86_400

  var date: CivilTime {
    CivilTime(WallTime(milliseconds: 0).adding(seconds: number * Self.seconds))
  }

  /// The day of the week, where 0 is Sunday. 1970-01-01 was a Thursday.
  var weekday: Int64 { (number % 7 + 7 + 4) % 7 }

  /// Finds the first day of a month. Month 13 is the next year's January.
  static func first(ofMonth month: Int64, _ year: Int64) -> CalendarDay {
    // 400 years have 146,097 days. An estimate from that average is within a week of the middle of
    // the month.
    let middle = CalendarDay(number: (year - 1970) * 146_097 / 400 + (month - 1) * 30 + 16)
    return CalendarDay(number: middle.number - Int64(middle.date.day - 1))
  }
}

extension CalendarDay {
  init(containing time: Int64) {
    self.init(number: time / Self.seconds - (time % Self.seconds < 0 ? 1 : 0))
  }
}
