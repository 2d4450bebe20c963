public import Base

/// The limits for the log files of one container, and the kubelet's names for rotated files.
public struct LogRotation: Hashable, Sendable {
  public var fileBytesMax: Int64 = 10 << 20
  /// The number of files to keep, including the current one. At least 2.
  public var filesMax = 5

  /// The minimum time between rotations, so that log collectors can open every file.
  public static let intervalMin = Duration.seconds(1)

  public init() {}

  /// Returns the suffix for the next rotated file, such as `20240102-030405`. It sorts after
  /// `last`, the suffix of the newest rotated file, even if the clock was set back.
  public static func nextRotationSuffix(at now: WallTime, after last: String?) -> String {
    let earliest = last.flatMap(time(ofSuffix:)).map { $0.milliseconds + 1000 } ?? .min
    let time = WallTime(milliseconds: max(now.milliseconds, earliest))
    return time.rfc3339.filter { $0.isNumber || $0 == "T" }.replacing(bytes: "T", with: "-")
  }

  private static func time(ofSuffix suffix: String) -> WallTime? {
    let bytes = Array(suffix.utf8)
    guard bytes.count == 15 else { return nil }
    let parts = [0..<4, 4..<6, 6..<8, 9..<11, 11..<13, 13..<15].map {
      String(decoding: bytes[$0], as: UTF8.self)
    }
    let (date, time) = (parts[..<3].joined(separator: "-"), parts[3...].joined(separator: ":"))
    return WallTime(rfc3339: "\(date)T\(time)Z")
  }
}
