public import Base

/// One host's state for scheduled backups, which decides when to take the next one. It is saved on
/// the host, so that it also advances while the store rejects writes.
public struct BackupSchedule: Hashable, JSONRecord {
  public private(set) var backupStatus: HostBackupStatus
  /// The store revision of the settings that the last attempt used.
  private var settingsRevision: Int64 = 0
  /// The path of a verified backup that has not been uploaded yet.
  private var pendingUpload: String?
  private var pendingSince: WallTime?
  private var keysDigest: String?
  /// The directory of the last backup, and the mount point that contained it.
  private var directory: String?
  private var mountPoint: String?
  /// Whether a backup is due before the end of the interval.
  private var isOutdated = false
  public var localRetention = BackupRetention()
  public var s3Retention = BackupRetention()

  public enum Action: Hashable, Sendable {
    case wait
    case backUp
    /// Uploads an existing backup. Taking a new backup for each retry would cause the older local
    /// backups to expire.
    case upload(path: String)
  }

  private static let firstRetryDelay = Duration.seconds(60)
  private static let retryDelayMax = Duration.seconds(3600)
  /// A clock that was set back by less than this only delays the next backup.
  private static let clockTolerance = Duration.seconds(60)

  public init(_ record: HostBackupStatus) {
    self.backupStatus = record
  }

  /// Applies the current settings, and returns the action to take now. `lastRun` is the last backup
  /// of any host, if the hosts alternate.
  public mutating func decideAction(
    _ settings: BackupSettings, revision: Int64, now: WallTime,
    after lastRun: VolumeBackupRun? = nil
  ) -> Action {
    let isChanged = revision != settingsRevision
    if settings.isEnabled, backupStatus.interval == nil { backupStatus.since = now }
    backupStatus.interval = settings.isEnabled ? settings.interval : nil
    if backupStatus.isPaused, !settings.isPaused { isOutdated = true }
    backupStatus.isPaused = settings.isPaused
    if settings.testRestoreInterval == .zero { backupStatus.lastTestRestore = nil }
    // The file may lack the encryption that the new settings require.
    if isChanged { pendingUpload = nil }
    guard settings.isEnabled else { return .wait }
    if let lastRun, lastRun.host != backupStatus.host, !lastRun.isFinished,
      Self.isWithin(min(VolumeBackupRun.durationMax, settings.interval), of: lastRun.started, now)
    {
      return .wait
    }
    guard let failure = backupStatus.lastFailure else {
      return isOutdated || isDue(settings, now: now, after: lastRun) ? .backUp : .wait
    }
    let delay = min(
      Self.firstRetryDelay * (1 << min(failure.count - 1, 10)), Self.retryDelayMax,
      settings.interval)
    if !isChanged, Self.isWithin(delay, of: failure.time, now) { return .wait }
    guard let pendingUpload, Self.isWithin(settings.interval, of: pendingSince, now) else {
      return .backUp
    }
    return .upload(path: pendingUpload)
  }

  /// Makes a backup due if the CAs or the store's key have changed, because the user may then
  /// discard the keys that the last backup needs.
  public mutating func recordKeysDigest(_ digest: String) {
    if let keysDigest, keysDigest != digest { (isOutdated, pendingUpload) = (true, nil) }
    keysDigest = digest
  }

  /// Records whether the backup key has yet to be exported. A backup is due when the export makes
  /// the other destinations usable.
  public mutating func recordKeyExport(isNeeded: Bool, isAwaited: Bool) {
    if backupStatus.awaitsKeyExport, !isAwaited { isOutdated = true }
    (backupStatus.needsKeyExport, backupStatus.awaitsKeyExport) = (isNeeded, isAwaited)
  }

  /// Records the mount point that contains the backup directory, because a manually mounted share
  /// is not in /etc/fstab. Throws if the one that was recorded before is no longer mounted.
  public mutating func requireSameMount(_ current: String, of path: String) throws {
    if directory == path, let mountPoint, mountPoint.utf8.count > current.utf8.count {
      throw CommandError(
        "cannot use the backup directory \(path): \(mountPoint) is no longer mounted",
        advice: "mount it, or choose another directory with 'keelson backups config --directory'")
    }
    (directory, mountPoint) = (path, current)
  }

  private func isDue(_ settings: BackupSettings, now: WallTime, after lastRun: VolumeBackupRun?)
    -> Bool
  {
    guard Self.isDue(settings, since: backupStatus.lastSuccess?.time, now: now) else {
      return false
    }
    guard let lastRun, lastRun.isFinished else { return true }
    guard Self.isDue(settings, since: lastRun.started, now: now) else { return false }
    // The host with the oldest backup goes first. Each backup has only its own host's add-on data,
    // and the loss of one host must not lose all recent backups.
    let delay =
      min(VolumeBackupRun.delay, settings.interval / 10)
      * lastRun.backupAgeRank(of: backupStatus.host)
    let earlier = WallTime(milliseconds: now.milliseconds - delay.milliseconds)
    return Self.isDue(settings, since: lastRun.started, now: earlier)
  }

  private static func isDue(_ settings: BackupSettings, since last: WallTime?, now: WallTime)
    -> Bool
  {
    guard let last, isWithin(settings.interval, of: last, now) else { return true }
    guard let minute = settings.minuteOfDay else { return false }
    func periodIndex(_ time: WallTime) -> Int64 {
      (time.milliseconds - Int64(minute) * 60_000) / settings.interval.milliseconds
    }
    return periodIndex(now) > periodIndex(last)
  }

  /// Records an attempt as failed before it starts, so that a crash is reported and backs off.
  public mutating func beginAttempt(settingsRevision: Int64, now: WallTime) {
    self.settingsRevision = settingsRevision
    backupStatus.lastFailure = HostBackupStatus.Failure(
      time: now, message: "the backup was interrupted",
      count: (backupStatus.lastFailure?.count ?? 0) + 1)
  }

  /// Records the file that the attempt has yet to upload, or that there is none.
  public mutating func recordPendingUpload(of path: String?, now: WallTime) {
    (pendingUpload, pendingSince) = (path, now)
  }

  public mutating func recordSuccess(_ success: HostBackupStatus.Success) {
    (backupStatus.lastSuccess, backupStatus.lastFailure, pendingUpload) = (success, nil, nil)
    isOutdated = false
  }

  /// Whether a new backup needs a test restore. Every backup gets one until a test passes.
  public func needsTestRestore(_ settings: BackupSettings, now: WallTime) -> Bool {
    let passed = backupStatus.lastTestRestore.flatMap { $0.outcome == .passed ? $0.time : nil }
    return settings.testRestoreInterval > .zero
      && !Self.isWithin(settings.testRestoreInterval, of: passed, now)
  }

  public mutating func recordTestRestore(_ result: TestRestoreResult) {
    backupStatus.lastTestRestore = result
  }

  public mutating func recordFailure(_ message: String, now: WallTime) {
    backupStatus.lastFailure = HostBackupStatus.Failure(
      time: now, message: message, count: backupStatus.lastFailure?.count ?? 1)
  }

  private static func isWithin(_ duration: Duration, of start: WallTime?, _ now: WallTime) -> Bool {
    guard let start else { return false }
    let elapsed = Duration.milliseconds(now.milliseconds) - .milliseconds(start.milliseconds)
    return elapsed > .zero - clockTolerance && elapsed < duration
  }

  public static let jsonDefaults = BackupSchedule(HostBackupStatus.jsonDefaults)
  public static let jsonMembers: Members = [
    .required("record", \.backupStatus), .optional("settingsRevision", \.settingsRevision),
    .omittedIfNullOrFalse("pendingUpload", \.pendingUpload),
    .omittedIfNullOrFalse("pendingSince", \.pendingSince),
    .optional("localRetention", \.localRetention), .optional("s3Retention", \.s3Retention),
    .omittedIfNullOrFalse("keysDigest", \.keysDigest), .optional("isOutdated", \.isOutdated),
    .omittedIfNullOrFalse("directory", \.directory),
    .omittedIfNullOrFalse("mountPoint", \.mountPoint),
  ]
}
