import Base

/// A point in time in the years 1 to 9999.
public struct Timestamp: Sendable {
  /// The nanoseconds since the Unix epoch.
  public let nanoseconds: Int128
  /// The UTC offset in seconds with which the timestamp was written. It affects only formatting.
  let offset: Int64

  static let second: Int128 = 1_000_000_000
  private static let range = -62_135_596_800 * second..<253_402_300_800 * second

  init?(nanoseconds: Int128, offset: Int64 = 0) {
    guard Self.range.contains(nanoseconds) else { return nil }
    self.nanoseconds = nanoseconds
    self.offset = offset
  }

  /// Parses an RFC 3339 timestamp. Digits beyond nanoseconds are dropped.
  public init?(_ text: String) {
    let zone = text.hasSuffix("Z") ? "Z" : String(text.suffix(6))
    let fraction = text.dropFirst(19).dropLast(zone.count)
    let digits = fraction.dropFirst()
    guard
      fraction.isEmpty
        || (fraction.first == "." && !digits.isEmpty
          && digits.allSatisfy { ("0"..."9").contains($0) }),
      text.count >= 19 + zone.count, text.dropFirst(10).first == "T",
      let offset = zone == "Z" ? 0 : Self.utcOffsetSeconds(of: zone),
      let time = WallTime(rfc3339: text.prefix(19) + "Z"),
      let part = Int128((digits + "000000000").prefix(9))
    else { return nil }
    self.init(
      nanoseconds: Int128(time.milliseconds / 1000 - offset) * Self.second + part, offset: offset)
  }

  /// Parses an offset such as `+02:00` into seconds east of UTC.
  static func utcOffsetSeconds(of zone: String) -> Int64? {
    let parts = zone.dropFirst().split(byte: ":").map { $0.count == 2 ? UInt8($0) : nil }
    guard zone.count == 6, zone.first == "+" || zone.first == "-", parts.count == 2,
      let hours = parts[0], let minutes = parts[1],
      hours < 24, minutes < 60
    else { return nil }
    return (Int64(hours) * 3600 + Int64(minutes) * 60) * (zone.first == "-" ? -1 : 1)
  }

  /// The whole seconds since 1970, rounded down.
  var seconds: Int64 { Int64((nanoseconds - Int128(subsecondNanoseconds)) / Self.second) }

  var subsecondNanoseconds: UInt64 {
    UInt64((nanoseconds % Self.second + Self.second) % Self.second)
  }

  var text: String {
    func twoDigits(_ number: Int64) -> String { (number < 10 ? "0" : "") + "\(number)" }
    let zone =
      (offset < 0 ? "-" : "+") + twoDigits(abs(offset) / 3600) + ":"
      + twoDigits(abs(offset) / 60 % 60)
    let local = WallTime(milliseconds: (seconds + offset) * 1000).rfc3339.dropLast()
    return local + Self.fractionText(subsecondNanoseconds) + (offset == 0 ? "Z" : zone)
  }

  /// Returns the decimal point and the fractional digits, or an empty string for 0.
  static func fractionText(_ nanoseconds: UInt64) -> String {
    var digits = "\(1_000_000_000 + nanoseconds)".dropFirst()
    while digits.last == "0" { digits.removeLast() }
    return digits.isEmpty ? "" : "." + digits
  }
}
