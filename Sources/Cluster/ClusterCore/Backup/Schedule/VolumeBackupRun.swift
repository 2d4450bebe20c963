public import Base
public import JSON

/// The most recent backup with volumes that any control plane host started. Such a backup freezes
/// pods, so the hosts run it in round-robin order instead of each running its own.
public struct VolumeBackupRun: Hashable, Sendable {
  public let host: String
  public let started: WallTime
  public var isFinished = false
  /// The hosts of the last backups, starting with `host`, without repetitions.
  private var recentHosts: [String]

  public static let key = "/backup-turn"
  /// How long the other hosts wait for an unfinished backup, whose host may have failed.
  static let durationMax = Duration.seconds(3600)
  /// The delay between the start times of consecutive hosts. Each host checks once a minute.
  static let delay = Duration.seconds(90)

  public init(host: String, started: WallTime, after previous: VolumeBackupRun?, hostCount: Int) {
    (self.host, self.started) = (host, started)
    let others = (previous?.recentHosts ?? []).filter { $0 != host }
    recentHosts = [host] + others.prefix(max(0, hostCount - 2))
  }

  /// Returns the number of hosts whose last backup is older than that of `name`.
  func backupAgeRank(of name: String) -> Int {
    recentHosts.firstIndex(of: name).map { recentHosts.count - $0 } ?? 0
  }

  public init?(_ json: JSONValue?) {
    guard let host = json?["host"]?.string,
      let started = json?["started"]?.string.flatMap({ WallTime(rfc3339: $0) })
    else { return nil }
    (self.host, self.started) = (host, started)
    recentHosts = (json?["recentHosts"]?.array ?? []).prefix(20).compactMap(\.string)
    isFinished = json?["finished"]?.bool == true
  }

  public var json: JSONValue {
    [
      "host": .string(host), "started": .string(started.rfc3339), "finished": .bool(isFinished),
      "recentHosts": .array(recentHosts.map(JSONValue.string)),
    ]
  }
}
