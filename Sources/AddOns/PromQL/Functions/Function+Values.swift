import Base

/// The functions that operate on one sample at a time.
extension Function {
  static let ofNumbers: [String: Function] = [
    "abs": mathFunction { $0.magnitude }, "ceil": mathFunction { $0.rounded(.up) },
    "floor": mathFunction { $0.rounded(.down) },
    "sgn": mathFunction { $0 < 0 ? -1 : $0 > 0 ? 1 : $0 }, "sqrt": mathFunction { $0.squareRoot() },
    "deg": mathFunction { $0 * 180 / Double.pi }, "rad": mathFunction { $0 * Double.pi / 180 },
    "exp": mathFunction(ElementaryMath.exp), "ln": mathFunction(ElementaryMath.log),
    "log2": mathFunction(ElementaryMath.log2), "log10": mathFunction(ElementaryMath.log10),
    "sin": mathFunction(ElementaryMath.sin), "asin": mathFunction(ElementaryMath.asin),
    "cos": mathFunction(ElementaryMath.cos), "acos": mathFunction(ElementaryMath.acos),
    "tan": mathFunction(ElementaryMath.tan), "atan": mathFunction(ElementaryMath.atan),
    "sinh": mathFunction(ElementaryMath.sinh), "asinh": mathFunction(ElementaryMath.asinh),
    "cosh": mathFunction(ElementaryMath.cosh), "acosh": mathFunction(ElementaryMath.acosh),
    "tanh": mathFunction(ElementaryMath.tanh), "atanh": mathFunction(ElementaryMath.atanh),
    "round": Function([.vector, .scalar], counts: 1...2, .ofValue(round)),
    "clamp": Function([.vector, .scalar, .scalar], .ofValue(clamp)),
    "clamp_min": Function([.vector, .scalar], .ofValue { goMax($0, $1[0]) }),
    "clamp_max": Function([.vector, .scalar], .ofValue { goMin($0, $1[0]) }),
  ]

  /// The date functions. They interpret values as seconds since 1970, and use UTC.
  static let ofDates: [String: Function] = [
    "year": dateFunction { Int(CivilTime($0).year) }, "month": dateFunction { CivilTime($0).month },
    "day_of_month": dateFunction { CivilTime($0).day }, "hour": dateFunction { CivilTime($0).hour },
    "minute": dateFunction { CivilTime($0).minute },
    "days_in_month": dateFunction { time in
      let date = CivilTime(time)
      return monthLengths(in: date.year)[date.month - 1]
    },
    "day_of_year": dateFunction { time in
      let date = CivilTime(time)
      return monthLengths(in: date.year).prefix(date.month - 1).reduce(date.day, +)
    }, "day_of_week": dateFunction(weekday),
  ]

  private static func mathFunction(_ function: @escaping @Sendable (Double) -> Double) -> Function {
    Function([.vector], .ofValue { value, _ in function(value) })
  }

  /// Rounds to the nearest multiple of the scalar argument, with ties rounded up. Dividing by the
  /// inverse of the argument keeps multiples of 0.1 exact.
  private static func round(_ value: Double, _ scalars: ScalarArguments) -> Double? {
    let inverse = scalars.columns.isEmpty ? 1 : 1 / scalars[0]
    return (value * inverse + 0.5).rounded(.down) / inverse
  }

  private static func clamp(_ value: Double, _ bounds: ScalarArguments) -> Double? {
    bounds[1] < bounds[0] ? nil : goMax(bounds[0], goMin(bounds[1], value))
  }

  /// Returns the greater value. As in Go's `math.Max`, +Inf takes precedence over NaN, NaN over all
  /// other values, and 0 over -0.
  private static func goMax(_ first: Double, _ second: Double) -> Double {
    if first == .infinity || second == .infinity { return .infinity }
    if first.isNaN || second.isNaN { return .nan }
    return first.isTotallyOrdered(belowOrEqualTo: second) ? second : first
  }

  private static func goMin(_ first: Double, _ second: Double) -> Double { -goMax(-first, -second) }

  /// Returns a function for one part of a date. A value that is not a valid time gives NaN.
  private static func dateFunction(_ part: @escaping @Sendable (WallTime) -> Int) -> Function {
    let body = Implementation.ofValue { seconds, _ in
      guard let time = MillisecondParser.fromSeconds(seconds.rounded(.towardZero)) else {
        return .nan
      }
      return Double(part(WallTime(milliseconds: time)))
    }
    return Function([.vector], counts: 0...1, body)
  }

  private static func monthLengths(in year: Int64) -> [Int] {
    let isLeap = year.isMultiple(of: 4) && (!year.isMultiple(of: 100) || year.isMultiple(of: 400))
    return [31, isLeap ? 29 : 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31]
  }

  /// Returns the day of the week, where Sunday is 0. 1 January 1970 was a Thursday.
  private static func weekday(_ time: WallTime) -> Int {
    let days = Int((time.milliseconds.inSeconds / 86_400).rounded(.down))
    return ((days + 4) % 7 + 7) % 7
  }
}
