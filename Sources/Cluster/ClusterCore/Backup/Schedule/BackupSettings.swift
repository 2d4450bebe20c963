public import Base
public import JSON

/// The cluster's settings for scheduled backups. They contain secrets, so they are stored under a
/// key that only the store's administrator can read.
public struct BackupSettings: Hashable, Sendable {
  public var isEnabled = true
  public var interval = Duration.seconds(12 * 3600)
  /// The number of backups that each host keeps in each destination.
  public var retention = 5
  /// The numbers of days and of weeks whose last backup is also kept.
  public var dailyRetention = 0
  public var weeklyRetention = 0
  /// The minute after midnight UTC to which the backups are aligned, if any.
  public var minuteOfDay: Int?
  /// The time between test restores of a backup on each host. Zero turns them off.
  public var testRestoreInterval = Duration.seconds(7 * 86_400)
  public var prunesS3 = true
  /// Nil for `backups` in the cluster directory.
  public var directory: String?
  public var includesVolumes = false
  public var passphrase: Bytes?
  /// Whether backups without a passphrase are not encrypted with the backup key.
  public var isPlaintext = false
  public var s3: S3Destination?
  /// Whether `directory` and `s3` are ignored. This is set after a restore, because the original
  /// cluster may still be using them.
  public var isPaused = false

  public var usesBackupKey: Bool { passphrase == nil && !isPlaintext }
  public var leavesCluster: Bool { directory != nil || s3 != nil }

  public static let pauseMessage =
    "since the restore, scheduled backups stay in the cluster directory"
  public static let pauseFix =
    "if this cluster replaces the original, run 'keelson backups config --resume'"
  public static let key = "/backup-settings"
  public static let intervals = Duration.seconds(60)...Duration.seconds(366 * 86_400)
  public static let retentions = 1...10_000

  public struct S3Destination: Hashable, Sendable {
    public var location: S3Location
    public var connectionSettings: S3ConnectionSettings

    public init(location: S3Location, access: S3ConnectionSettings) {
      self.location = location
      self.connectionSettings = access
    }
  }

  public init() {}

  /// Decodes the format of `json`. Fails if the value is malformed, because falling back to
  /// defaults would change the encryption.
  public init?(_ json: JSONValue?) {
    guard let isEnabled = json?["enabled"]?.bool, let volumes = json?["volumes"]?.bool,
      let seconds = json?["intervalSeconds"]?.int64, Self.intervals.contains(.seconds(seconds)),
      let retention = json?["retention"]?.int64, Self.retentions.contains(Int(retention))
    else { return nil }
    self.isEnabled = isEnabled
    interval = .seconds(seconds)
    self.retention = Int(retention)
    directory = json?["directory"]?.string
    includesVolumes = volumes
    func clampedInteger(_ name: String, max: Int) -> Int? {
      json?[name]?.int64.map { min(Swift.max(Int($0), 0), max) }
    }
    dailyRetention = clampedInteger("dailyRetention", max: Self.retentions.upperBound) ?? 0
    weeklyRetention = clampedInteger("weeklyRetention", max: Self.retentions.upperBound) ?? 0
    minuteOfDay = clampedInteger("minuteOfDay", max: 1439)
    isPaused = json?["paused"]?.bool == true
    isPlaintext = json?["plaintext"]?.bool == true
    if let seconds = clampedInteger("rehearsalSeconds", max: .max) {
      testRestoreInterval = .seconds(seconds)
    }
    prunesS3 = json?["prunesS3"]?.bool ?? true
    passphrase = json?["passphraseHex"]?.string.flatMap(Hex.decode)
    guard passphrase != nil || json?["passphraseHex"] == nil else { return nil }
    guard let s3 = json?["s3"] else { return }
    guard let location = s3["url"]?.string.flatMap(S3Location.init),
      let access = S3ConnectionSettings(s3["access"])
    else { return nil }
    self.s3 = S3Destination(location: location, access: access)
  }

  public var json: JSONValue {
    var object = JSONObject()
    object["enabled"] = .bool(isEnabled)
    object["intervalSeconds"] = interval.components.seconds.json
    object["retention"] = retention.json
    object["dailyRetention"] = dailyRetention.json
    object["weeklyRetention"] = weeklyRetention.json
    object["minuteOfDay"] = minuteOfDay?.json
    object["prunesS3"] = .bool(prunesS3)
    object["paused"] = .bool(isPaused)
    object["plaintext"] = .bool(isPlaintext)
    object["rehearsalSeconds"] = testRestoreInterval.components.seconds.json
    object["directory"] = directory.map(JSONValue.string)
    object["volumes"] = .bool(includesVolumes)
    object["passphraseHex"] = passphrase.map { .string(Hex.encode($0)) }
    object["s3"] = s3.map {
      ["url": .string($0.location.description), "access": $0.connectionSettings.json]
    }
    return .object(object)
  }
}
