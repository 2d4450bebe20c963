import Base

extension FunctionLibrary {
  /// Adds the accessors for timestamps and durations. A zone is `UTC` or an offset such as
  /// `+02:00`.
  mutating func addTimeFunctions() {
    let day: Int64 = 86_400
    let parts: [(String, @Sendable (CivilTime, _ seconds: Int64) -> Int64)] = [
      ("getFullYear", { time, _ in time.year }), ("getMonth", { time, _ in Int64(time.month - 1) }),
      ("getDate", { time, _ in Int64(time.day) }),
      ("getDayOfMonth", { time, _ in Int64(time.day - 1) }),
      ("getDayOfYear", { time, _ in Self.dayOfYear(time) }),
      // 1970 began on a Thursday.
      (
        "getDayOfWeek",
        { _, seconds in ((seconds + 4 * day) % (7 * day) + 7 * day) % (7 * day) / day }
      ),
      ("getHours", { time, _ in Int64(time.hour) }),
      ("getMinutes", { time, _ in Int64(time.minute) }),
      ("getSeconds", { time, _ in Int64(time.second) }),
      ("getMilliseconds", { time, _ in Int64(time.millisecond) }),
    ]
    for (name, part) in parts {
      for parameters in [[CELType.timestamp], [.timestamp, .string]] {
        addFunction("." + name, parameters, .int) { arguments throws(CELRuntimeError) in
          let zone = parameters.count == 2 ? arguments.stringValue(1) : "UTC"
          guard let offset = zone == "UTC" ? 0 : Timestamp.utcOffsetSeconds(of: zone) else {
            throw .failed("unknown time zone \(zone)")
          }
          let time = arguments.timestampValue(0)
          let local = WallTime(
            milliseconds: (time.seconds + offset) * 1000
              + Int64(time.subsecondNanoseconds / 1_000_000))
          return .int(part(CivilTime(local), time.seconds + offset))
        }
      }
    }
    let units: [(String, Int64)] = [
      ("getHours", 3_600_000), ("getMinutes", 60_000), ("getSeconds", 1000), ("getMilliseconds", 1),
    ]
    for (name, milliseconds) in units {
      addFunction("." + name, [.duration], .int) { .int($0.intValue(0) / 1_000_000 / milliseconds) }
    }
  }

  /// Returns the zero-based day of the year.
  private static func dayOfYear(_ time: CivilTime) -> Int64 {
    let isLeap = time.year % 4 == 0 && (time.year % 100 != 0 || time.year % 400 == 0)
    let months = [31, isLeap ? 29 : 28, 31, 30, 31, 30, 31, 31, 30, 31, 30]
    return Int64(months.prefix(time.month - 1).reduce(time.day - 1, +))
  }
}

extension Value {
  /// Parses a Go duration such as `-1h30.5m`.
  public init?(goDuration text: String) {
    guard let duration = Duration(goText: text) else { return nil }
    self = .duration(nanoseconds: duration.nanoseconds)
  }
}
