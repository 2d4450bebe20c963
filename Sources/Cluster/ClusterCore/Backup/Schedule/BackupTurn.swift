public import Base
public import JSON

/// The last backup with volumes that any control plane host has started. Such a backup freezes
/// pods, so the hosts take turns instead of each taking its own.
public struct BackupTurn: Hashable, Sendable {
  public let host: String
  public let started: WallTime
  public var isFinished = false

  public static let key = "/backup-turn"
  /// The time for which the other hosts wait for a backup whose host may have failed.
  static let durationMax = Duration.seconds(3600)
  /// The time for which the host of the last backup waits. Each host checks once a minute.
  static let delay = Duration.seconds(90)

  public init(host: String, started: WallTime) {
    (self.host, self.started) = (host, started)
  }

  /// Fails if the value is not one that `json` returns.
  public init?(_ json: JSONValue?) {
    guard let host = json?["host"]?.string,
      let started = json?["started"]?.string.flatMap({ WallTime(rfc3339: $0) })
    else { return nil }
    self.init(host: host, started: started)
    isFinished = json?["finished"]?.bool == true
  }

  public var json: JSONValue {
    ["host": .string(host), "started": .string(started.rfc3339), "finished": .bool(isFinished)]
  }
}
