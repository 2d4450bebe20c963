import Base

extension Library {
  /// Adds the parts of timestamps and durations. A zone is `UTC` or an offset such as `+02:00`.
  mutating func addTimes() {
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
      for parameters in [[ValueType.timestamp], [.timestamp, .string]] {
        add("." + name, parameters, .int) { arguments throws(EvaluationError) in
          let zone = parameters.count == 2 ? arguments.text(1) : "UTC"
          guard let offset = zone == "UTC" ? 0 : Timestamp.offset(of: zone) else {
            throw .failed("unknown time zone \(zone)")
          }
          let time = arguments.timestamp(0)
          let local = WallTime(
            milliseconds: (time.seconds + offset) * 1000 + Int64(time.partOfSecond / 1_000_000))
          return .int(part(CivilTime(local), time.seconds + offset))
        }
      }
    }
    let units: [(String, Int64)] = [
      ("getHours", 3_600_000), ("getMinutes", 60_000), ("getSeconds", 1000), ("getMilliseconds", 1),
    ]
    for (name, milliseconds) in units {
      add("." + name, [.duration], .int) { .int($0.int(0) / 1_000_000 / milliseconds) }
    }
  }

  /// It counts from 0.
  private static func dayOfYear(_ time: CivilTime) -> Int64 {
    let isLeap = time.year % 4 == 0 && (time.year % 100 != 0 || time.year % 400 == 0)
    let months = [31, isLeap ? 29 : 28, 31, 30, 31, 30, 31, 31, 30, 31, 30]
    return Int64(months.prefix(time.month - 1).reduce(time.day - 1, +))
  }
}

extension Value {
  private static let nanosecondsByUnit: [Substring: Int128] = [
    "ns": 1, "us": 1000, "µs": 1000, "μs": 1000, "ms": 1_000_000, "s": 1_000_000_000,
    "m": 60_000_000_000, "h": 3_600_000_000_000,
  ]

  /// Reads a duration as Go writes it, such as `-1h30.5m`.
  public init?(goDuration text: String) {
    var rest = text.dropFirst(text.first == "-" || text.first == "+" ? 1 : 0)
    func take(while holds: (Character) -> Bool) -> Substring {
      let taken = rest.prefix(while: holds)
      rest = rest[taken.endIndex...]
      return taken
    }
    func isDigit(_ character: Character) -> Bool { character.isASCII && character.isNumber }
    var total: Int128 = 0
    if rest == "0" { rest = "0s" }
    repeat {
      let (whole, point) = (take(while: isDigit), take { $0 == "." })
      let fraction = take(while: isDigit).prefix(18)
      guard point.count <= 1, !(whole + fraction).isEmpty, let count = UInt64("0" + whole),
        let part = Int128("0" + fraction),
        let unit = Self.nanosecondsByUnit[take { $0 != "." && !isDigit($0) }]
      else { return nil }
      total += Int128(count) * unit + part * unit / fraction.reduce(1) { scale, _ in scale * 10 }
      guard total <= 1 << 63 else { return nil }
    } while !rest.isEmpty
    guard let nanoseconds = Int64(exactly: text.first == "-" ? -total : total) else { return nil }
    self = .duration(nanoseconds: nanoseconds)
  }
}
