public import Base

/// Specifies when an audit log file is rotated, how the backup is named, and how long it is
/// retained.
///
/// `audit.log` becomes `audit-2024-01-02T03-04-05.000.log`, as it does under kube-apiserver.
public struct AuditRotation: Equatable, Sendable {
  /// The maximum file size, unless a single line is longer.
  public var bytesMax: UInt64 = 100 << 20
  /// The maximum number of backups, or 0 for no limit.
  public var backupsMax = 0
  /// The maximum age of a backup in days, or 0 for no limit.
  public var daysMax: Int64 = 0

  public init() {}

  public static func backupName(of name: String, at time: WallTime) -> String {
    let (stem, suffix) = splitExtension(name)
    let stamp = CivilTime(time).description.dropLast().map { $0 == ":" ? "-" : $0 }
    return "\(stem)-\(String(stamp))\(suffix)"
  }

  /// Returns the entries of `names` that are expired backups of the file `name`.
  public func expiredBackups(of name: String, among names: [String], at now: WallTime) -> [String] {
    let backups = names.compactMap { other in Self.backupTime(of: other, name).map { (other, $0) } }
    return backups.sorted { $0.1 > $1.1 }.enumerated().compactMap { index, backup in
      let isOld = daysMax > 0 && (now.milliseconds - backup.1.milliseconds) / 86_400_000 >= daysMax
      return isOld || (backupsMax > 0 && index >= backupsMax) ? backup.0 : nil
    }
  }

  private static func backupTime(of backup: String, _ name: String) -> WallTime? {
    let (stem, suffix) = splitExtension(name)
    guard backup.hasPrefix(stem + "-"), backup.hasSuffix(suffix) else { return nil }
    let stamp = backup.dropFirst(stem.count + 1).dropLast(suffix.count)
    let clock = stamp.dropFirst(10).map { $0 == "-" ? ":" : $0 }
    return WallTime(rfc3339: "\(stamp.prefix(10))\(String(clock))Z")
  }

  private static func splitExtension(_ name: String) -> (stem: String, suffix: String) {
    let dot = name.lastIndex(of: ".") ?? name.endIndex
    return (String(name[..<dot]), String(name[dot...]))
  }
}
