import Base

/// Decides which of a host's scheduled backups expire in one destination.
///
/// The last backup with a copy of a volume never expires while later backups fail to copy it.
public struct BackupRetention: Hashable, JSONRecord {
  /// The name of the backup that was the newest when retention was last applied.
  private var previous: String?
  /// For each volume that `previous` lacks, the last backup that contains it.
  private var lastCopies: [String: String] = [:]

  public static let jsonDefaults = BackupRetention()
  public static let jsonMembers: Members = [
    .optional("previous", \.previous), .optional("lastCopies", \.lastCopies),
  ]

  /// Returns the files to delete after the backup `newest`, which failed to copy `missingVolumes`.
  public mutating func expiredBackups(
    among names: [String], of series: BackupSeries, newest: String, missingVolumes: [String],
    settings: BackupSettings, currentHosts: Set<String>
  ) -> [String] {
    /// Returns each host's last backup in each of the last `count` periods that have a backup.
    func lastPerPeriod(count: Int, days: Int64) -> [String] {
      guard count > 0, let latest = series.creationTime(of: newest) else { return [] }
      var periods: [Int64: [String: String]] = [:]
      for name in names.sorted() {
        guard let (host, time) = series.hostAndTime(of: name), time <= latest else { continue }
        // Weeks start on Monday, and 1970 started on a Thursday.
        periods[(time.milliseconds / 86_400_000 + 3) / days, default: [:]][host] = name
      }
      return periods.sorted { $0.key < $1.key }.suffix(count).flatMap(\.value.values)
    }
    let existing = Set(names).subtracting([newest])
    let fallback = existing.filter { series.creationTime(of: $0) != nil }.max()
    lastCopies = missingVolumes.reduce(into: [:]) { copies, volume in
      copies[volume] = [lastCopies[volume], previous, fallback].compactMap(\.self)
        .first(where: existing.contains)
    }
    previous = newest
    let daily = lastPerPeriod(count: settings.dailyRetention, days: 1)
    let weekly = lastPerPeriod(count: settings.weeklyRetention, days: 7)
    let retained = Set(lastCopies.values + daily + weekly)
    // Keep the backups of removed hosts while a volume is missing. After a restore on a new host,
    // they may have its only copy.
    return series.expiredBackups(
      among: names, newest: newest, retention: settings.retention,
      currentHosts: missingVolumes.isEmpty ? currentHosts : nil
    ).filter { !retained.contains($0) }
  }

}
