public import Base

/// The state of one host's scheduled backups, stored under `HostBackupStatus.key(of:)`. Nodes can
/// read that key, so the value must contain no secret.
public struct HostBackupStatus: Hashable, JSONRecord {
  /// The host that takes the backups. In a single-host cluster it is `HostBackupStatus.singleHost`.
  public private(set) var host: String
  /// The time between scheduled backups, or nil if they are turned off.
  public var interval: Duration?
  /// When the host began to take backups. It shows how long a first backup has been missing.
  public var since: WallTime
  public var lastSuccess: Success?
  /// The last failure, if no backup has succeeded after it.
  public var lastFailure: Failure?
  public var lastTestRestore: TestRestoreResult?
  /// Whether the backup directory and S3 are unused after a restore; see `BackupSettings.isPaused`.
  public var isPaused = false
  /// Whether the backups are encrypted with a key that exists only in the cluster.
  public var needsKeyExport = false
  /// Whether the backup directory and S3 are unused until that key is exported.
  public var awaitsKeyExport = false

  public struct Success: Hashable, JSONRecord {
    public private(set) var time: WallTime
    /// A path on the host, or an `s3://` URL.
    public private(set) var location: String
    public private(set) var sizeBytes: Int64
    public private(set) var omittedVolumes: OmittedVolumes?
    /// The reasons why the backup lacks the history or the data of an add-on.
    public private(set) var omittedData: [String]
    /// Nil if it was not recorded.
    public private(set) var isEncrypted: Bool?

    public init(
      time: WallTime, location: String, sizeBytes: Int64, omittedVolumes: OmittedVolumes? = nil,
      omittedData: [String] = [], isEncrypted: Bool? = nil
    ) {
      self.omittedData = omittedData
      self.isEncrypted = isEncrypted
      self.omittedVolumes = omittedVolumes
      self.time = time
      self.location = location
      self.sizeBytes = sizeBytes
    }

    public static let jsonDefaults = Success(
      time: WallTime(milliseconds: 0), location: "", sizeBytes: 0)
    public static let jsonMembers: Members = [
      .required("time", \.time), .optional("location", \.location),
      .optional("sizeBytes", \.sizeBytes), .optional("omittedVolumes", \.omittedVolumes),
      .optional("omittedData", \.omittedData), .optional("isEncrypted", \.isEncrypted),
    ]
  }

  public struct Failure: Hashable, JSONRecord {
    public private(set) var time: WallTime
    public private(set) var message: String
    /// The number of consecutive failures, including this one.
    public private(set) var count: Int

    public static let jsonDefaults = Failure(time: WallTime(milliseconds: 0), message: "", count: 1)
    public static let jsonMembers: Members = [
      .required("time", \.time), .optional("message", \.message),
      .optional("count", \.count) { min(max($0, 1), 1 << 30) },
    ]
  }

  public static let keyPrefix = "/cluster/backups/"
  /// The name of the host in a cluster that was created with `keelson up`.
  public static let singleHost = "localhost"

  public static func key(of host: String) -> String { keyPrefix + host }

  public init(host: String, interval: Duration?, since: WallTime) {
    self.host = host
    self.interval = interval
    self.since = since
  }

  public static let jsonDefaults = HostBackupStatus(
    host: "", interval: nil, since: WallTime(milliseconds: 0))
  public static let jsonMembers: Members = [
    .required("host", \.host), .optional("intervalSeconds", \.intervalSeconds),
    .required("since", \.since), .omittedIfNullOrFalse("lastSuccess", \.lastSuccess),
    .omittedIfNullOrFalse("lastFailure", \.lastFailure),
    .omittedIfNullOrFalse("paused", \.isPaused),
    .omittedIfNullOrFalse("needsKeyExport", \.needsKeyExport),
    .omittedIfNullOrFalse("awaitsKeyExport", \.awaitsKeyExport),
    .omittedIfNullOrFalse("lastRehearsal", \.lastTestRestore),
  ]

  /// The stored form of `interval`. It is 0 if scheduled backups are turned off.
  private var intervalSeconds: Int64 {
    get { interval?.components.seconds ?? 0 }
    set { interval = newValue > 0 ? .seconds(newValue) : nil }
  }
}
