import Base

/// Formats amounts for the health report.
enum UnitFormatter {
  /// Returns a size such as `1.5 GiB`.
  static func formatBytes(_ count: Int64) -> String {
    let units: [(name: String, shift: Int64)] = [("TiB", 40), ("GiB", 30), ("MiB", 20)]
    let unit = units.first { count >> $0.shift > 0 } ?? ("KiB", 10)
    let tenths = (max(0, count) >> (unit.shift - 10)) * 10 / 1024
    return "\(tenths / 10).\(tenths % 10) \(unit.name)"
  }

  static func formatUsage(_ count: Int64, of total: Int64) -> String {
    "\(formatBytes(count)) of \(formatBytes(total))"
  }

  /// Returns a duration such as `90s`, `5m`, `36h` or `12d`.
  static func formatDuration(seconds: Int64) -> String {
    let units: [(name: String, seconds: Int64)] = [("d", 86_400), ("h", 3600), ("m", 60)]
    let unit = units.first { seconds / $0.seconds >= 2 } ?? ("s", 1)
    return "\(max(0, seconds) / unit.seconds)\(unit.name)"
  }

  static func pluralized(_ count: Int, _ noun: String) -> String {
    "\(count) \(noun)\(count == 1 ? "" : "s")"
  }
}

extension WallTime {
  func seconds(since start: WallTime) -> Int64 { (milliseconds - start.milliseconds) / 1000 }

  func timeText(since start: WallTime) -> String {
    UnitFormatter.formatDuration(seconds: seconds(since: start))
  }
}
