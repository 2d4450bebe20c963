public import Base
public import JSON

/// The state of one host's scheduled backups, stored under `BackupRecord.key(of:)`. Nodes can read
/// that key, so a record must contain no secret.
public struct BackupRecord: Hashable, Sendable {
  /// The host that takes the backups. In a single-host cluster it is `BackupRecord.singleHost`.
  public let host: String
  /// The time between scheduled backups, or nil if they are turned off.
  public var interval: Duration?
  /// When the host began to take backups. It shows how long a first backup has been missing.
  public var since: WallTime
  public var lastSuccess: Success?
  /// The last failure, if no backup has succeeded after it.
  public var lastFailure: Failure?
  public var lastRehearsal: RehearsalResult?
  /// The value of `BackupSettings.isPaused`.
  public var isPaused = false

  public struct Success: Hashable, Sendable {
    public let time: WallTime
    /// A path on the host, or an `s3://` URL.
    public let location: String
    public let sizeBytes: Int64
    public let omittedVolumes: OmittedVolumes?
    /// The reasons why the backup lacks the history or the data of an add-on.
    public let omittedData: [String]
    /// Nil if it was not recorded.
    public let isEncrypted: Bool?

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
  }

  public struct Failure: Hashable, Sendable {
    public let time: WallTime
    public let message: String
    /// The number of consecutive failures, including this one.
    public let count: Int

    public init(time: WallTime, message: String, count: Int) {
      self.time = time
      self.message = message
      self.count = count
    }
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

  public init?(_ json: JSONValue?) {
    guard let host = json?["host"]?.string, let since = Self.time(json?["since"]) else {
      return nil
    }
    let seconds = json?["intervalSeconds"]?.int64 ?? 0
    self.init(host: host, interval: seconds > 0 ? .seconds(seconds) : nil, since: since)
    isPaused = json?["paused"]?.bool == true
    lastRehearsal = RehearsalResult(json?["lastRehearsal"])
    if let success = json?["lastSuccess"], let time = Self.time(success["time"]) {
      lastSuccess = Success(
        time: time, location: success["location"]?.string ?? "",
        sizeBytes: success["sizeBytes"]?.int64 ?? 0,
        omittedVolumes: OmittedVolumes(success["omittedVolumes"]),
        omittedData: (success["omittedData"]?.array ?? []).compactMap(\.string),
        isEncrypted: success["isEncrypted"]?.bool)
    }
    if let failure = json?["lastFailure"], let time = Self.time(failure["time"]) {
      lastFailure = Failure(
        time: time, message: failure["message"]?.string ?? "",
        count: Int(min(max(failure["count"]?.int64 ?? 1, 1), 1 << 30)))
    }
  }

  /// The stored form. An `intervalSeconds` of 0 means that scheduled backups are turned off.
  public var json: JSONValue {
    var object = JSONObject()
    object["host"] = .string(host)
    object["intervalSeconds"] = .number(JSONNumber(interval?.components.seconds ?? 0))
    object["since"] = .string(since.rfc3339)
    object["lastSuccess"] = lastSuccess.map {
      [
        "time": .string($0.time.rfc3339), "location": .string($0.location),
        "sizeBytes": .number(JSONNumber($0.sizeBytes)),
        "omittedVolumes": $0.omittedVolumes?.json ?? .null,
        "omittedData": .array($0.omittedData.map(JSONValue.string)),
        "isEncrypted": $0.isEncrypted.map(JSONValue.bool) ?? .null,
      ]
    }
    object["lastFailure"] = lastFailure.map {
      [
        "time": .string($0.time.rfc3339), "message": .string($0.message),
        "count": .number(JSONNumber(Int64($0.count))),
      ]
    }
    if isPaused { object["paused"] = true }
    object["lastRehearsal"] = lastRehearsal?.json
    return .object(object)
  }

  private static func time(_ json: JSONValue?) -> WallTime? {
    json?.string.flatMap { WallTime(rfc3339: $0) }
  }
}
