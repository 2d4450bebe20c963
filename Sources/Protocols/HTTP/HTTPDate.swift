public import Base

extension WallTime {
  /// The time in the format of HTTP headers (RFC 9110 §5.6.7, IMF-fixdate): `Sun, 06 Nov 1994
  /// 08:49:37 GMT`.
  public var httpDate: Bytes {
    let civil = CivilTime(self)
    // The first of January 1970 was a Thursday.
    let days = (milliseconds - (milliseconds % 86_400_000 + 86_400_000) % 86_400_000) / 86_400_000
    let weekday = Self.weekdays[Int((days % 7 + 7) % 7)]
    func twoDigits(_ number: Int) -> String { number < 10 ? "0\(number)" : String(number) }
    let date = "\(twoDigits(civil.day)) \(Self.months[civil.month - 1]) \(civil.year)"
    let time = "\(twoDigits(civil.hour)):\(twoDigits(civil.minute)):\(twoDigits(civil.second))"
    return Bytes("\(weekday), \(date) \(time) GMT")
  }

  private static let weekdays = ["Thu", "Fri", "Sat", "Sun", "Mon", "Tue", "Wed"]
  static let months = [
    "Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec",
  ]
}
