public import Base

/// The most recent backup with volumes that any control plane host started. Such a backup freezes
/// pods, so the hosts run it in round-robin order instead of each running its own.
public struct VolumeBackupRun: Hashable, JSONRecord {
  private(set) var host = ""
  private(set) var started = WallTime(milliseconds: 0)
  public var isFinished = false
  /// The hosts of the last backups, starting with `host`, without repetitions.
  private var recentHosts: [String] = []

  public static let key = "/backup-turn"
  /// How long the other hosts wait for an unfinished backup, whose host may have failed.
  static let durationMax = Duration.seconds(3600)
  /// The delay between the start times of consecutive hosts. Each host checks once a minute.
  static let delay = Duration.seconds(90)

  private init() {}

  public init(host: String, started: WallTime, after previous: VolumeBackupRun?, hostCount: Int) {
    (self.host, self.started) = (host, started)
    let others = (previous?.recentHosts ?? []).filter { $0 != host }
    recentHosts = [host] + others.prefix(max(0, hostCount - 2))
  }

  /// Returns the number of hosts whose last backup is older than that of `name`.
  func backupAgeRank(of name: String) -> Int {
    recentHosts.firstIndex(of: name).map { recentHosts.count - $0 } ?? 0
  }

  public static let jsonDefaults = VolumeBackupRun()
  public static let jsonMembers: Members = [
    .required("host", \.host), .required("started", \.started), .optional("finished", \.isFinished),
    .optional("recentHosts", \.recentHosts) { Array($0.prefix(20)) },
  ]
}
