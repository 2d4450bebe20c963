import Base

/// Formats a duration in seconds, such as `1.25`, right-aligned to `width`.
public func formatSeconds(_ duration: Duration, width: Int = 0) -> String {
  let hundredths = (duration.milliseconds + 5) / 10
  let fraction = hundredths % 100
  let text = "\(hundredths / 100).\(fraction < 10 ? "0" : "")\(fraction)"
  return String(repeating: " ", count: max(0, width - text.count)) + text
}

/// Formats a size, such as `12.3 MiB`.
public func formatMebibytes(_ bytes: UInt64) -> String {
  let tenths = (bytes * 10 + (1 << 19)) >> 20
  return "\(tenths / 10).\(tenths % 10) MiB"
}
