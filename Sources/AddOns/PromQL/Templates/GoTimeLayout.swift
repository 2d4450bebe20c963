import Base

/// Formats a time in UTC by a layout of Go's `time` package, such as `2006-01-02 15:04:05`.
enum GoTimeLayout {
  private static let months = """
    January February March April May June July August September October November December
    """.split(byte: " ")
  /// The weekdays, starting with that of 1 January 1970.
  private static let days = "Thursday Friday Saturday Sunday Monday Tuesday Wednesday"
    .split(byte: " ")

  static func format(_ time: WallTime, layout: String) -> String {
    let elements = layoutElementValues(of: time)
    var (result, rest): ([UInt8], _) = ([], Array(layout.utf8)[...])
    while !rest.isEmpty {
      if let (element, value) = elements.first(where: { rest.starts(with: $0.key.utf8) }) {
        result += value.utf8
        rest.removeFirst(element.utf8.count)
      } else {
        result.append(rest.removeFirst())
      }
    }
    return String(decoding: result, as: UTF8.self)
  }

  /// Returns each layout element, such as `Jan`, with its value for this time. Longer elements are
  /// listed before elements that are their prefixes.
  private static func layoutElementValues(of time: WallTime) -> KeyValuePairs<String, String> {
    func padded(_ number: Int, to digits: Int = 2) -> String {
      String("00\(number)".suffix(digits))
    }
    let civil = CivilTime(time)
    let week: Int64 = 7 * 86_400_000
    let day = days[Int((time.milliseconds % week + week) % week / 86_400_000)]
    let (month, hour) = (months[civil.month - 1], (civil.hour + 11) % 12 + 1)
    let (year, half) = (Int(civil.year), civil.hour < 12 ? "AM" : "PM")
    return [
      "January": "\(month)", "Jan": "\(month.prefix(3))", "Monday": "\(day)",
      "Mon": "\(day.prefix(3))", "MST": "UTC", "2006": padded(year / 100) + padded(year),
      "01": padded(civil.month), "02": padded(civil.day), "03": padded(hour),
      "04": padded(civil.minute), "05": padded(civil.second), "06": padded(year),
      "15": padded(civil.hour), "_2006": "_\(year)", "_2": String(" \(civil.day)".suffix(2)),
      "1": "\(civil.month)", "2": "\(civil.day)", "3": "\(hour)", "4": "\(civil.minute)",
      "5": "\(civil.second)", "PM": half, "pm": half.lowercased(), "Z07:00": "Z", "Z0700": "Z",
      "Z07": "Z", "-07": "+00", ".000": "." + padded(civil.millisecond, to: 3),
    ]
  }
}
