import Base

/// The functions that operate on one sample at a time.
extension Function {
  static let ofNumbers: [String: Function] = [
    "abs": number { $0.magnitude },
    "ceil": number { $0.rounded(.up) },
    "floor": number { $0.rounded(.down) },
    "sgn": number { $0 < 0 ? -1 : $0 > 0 ? 1 : $0 },
    "sqrt": number { $0.squareRoot() },
    "deg": number { $0 * 180 / Double.pi },
    "rad": number { $0 * Double.pi / 180 },
    "exp": number(Elementary.exp), "ln": number(Elementary.log),
    "log2": number(Elementary.log2), "log10": number(Elementary.log10),
    "sin": number(Elementary.sin), "asin": number(Elementary.asin),
    "cos": number(Elementary.cos), "acos": number(Elementary.acos),
    "tan": number(Elementary.tan), "atan": number(Elementary.atan),
    "sinh": number(Elementary.sinh), "asinh": number(Elementary.asinh),
    "cosh": number(Elementary.cosh), "acosh": number(Elementary.acosh),
    "tanh": number(Elementary.tanh), "atanh": number(Elementary.atanh),
    "round": Function([.vector, .scalar], counts: 1...2, .ofValue(round)),
    "clamp": Function([.vector, .scalar, .scalar], .ofValue(clamp)),
    "clamp_min": Function([.vector, .scalar], .ofValue { greater($0, $1[0]) }),
    "clamp_max": Function([.vector, .scalar], .ofValue { lesser($0, $1[0]) }),
  ]

  /// The date functions. They interpret values as seconds since 1970, and use UTC.
  static let ofDates: [String: Function] = [
    "year": date { Int(CivilTime($0).year) },
    "month": date { CivilTime($0).month },
    "day_of_month": date { CivilTime($0).day },
    "hour": date { CivilTime($0).hour },
    "minute": date { CivilTime($0).minute },
    "days_in_month": date { time in
      let date = CivilTime(time)
      return monthLengths(in: date.year)[date.month - 1]
    },
    "day_of_year": date { time in
      let date = CivilTime(time)
      return monthLengths(in: date.year).prefix(date.month - 1).reduce(date.day, +)
    },
    "day_of_week": date(weekday),
  ]

  private static func number(_ function: @escaping @Sendable (Double) -> Double) -> Function {
    Function([.vector], .ofValue { value, _ in function(value) })
  }

  /// Rounds to a multiple, and ties upwards. Dividing by the inverse keeps tenths exact.
  private static func round(_ value: Double, _ scalars: Scalars) -> Double? {
    let inverse = scalars.columns.isEmpty ? 1 : 1 / scalars[0]
    return (value * inverse + 0.5).rounded(.down) / inverse
  }

  private static func clamp(_ value: Double, _ bounds: Scalars) -> Double? {
    bounds[1] < bounds[0] ? nil : greater(bounds[0], lesser(bounds[1], value))
  }

  /// As in Go's `math.Max`, infinity wins over NaN, NaN over all else, and 0 over -0.
  private static func greater(_ first: Double, _ second: Double) -> Double {
    if first == .infinity || second == .infinity { return .infinity }
    if first.isNaN || second.isNaN { return .nan }
    return first.isTotallyOrdered(belowOrEqualTo: second) ? second : first
  }

  private static func lesser(_ first: Double, _ second: Double) -> Double {
    -greater(-first, -second)
  }

  /// Returns a date function. A value that is not a valid time gives NaN.
  private static func date(_ part: @escaping @Sendable (WallTime) -> Int) -> Function {
    let body = Body.ofValue { seconds, _ in
      guard let time = Milliseconds.ofSeconds(seconds.rounded(.towardZero)) else { return .nan }
      return Double(part(WallTime(milliseconds: time)))
    }
    return Function([.vector], counts: 0...1, body)
  }

  private static func monthLengths(in year: Int64) -> [Int] {
    let isLeap = year.isMultiple(of: 4) && (!year.isMultiple(of: 100) || year.isMultiple(of: 400))
    return [31, isLeap ? 29 : 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31]
  }

  /// Sunday is 0. The year 1970 began on a Thursday.
  private static func weekday(_ time: WallTime) -> Int {
    let days = Int((time.milliseconds.inSeconds / 86_400).rounded(.down))
    return ((days + 4) % 7 + 7) % 7
  }
}
