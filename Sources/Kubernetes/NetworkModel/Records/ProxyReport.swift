public import Base
public import JSON

/// The status that a node's proxy reports to the control plane. The key has a lease, and a proxy is
/// considered alive while its report exists.
public struct ProxyReport: Equatable, Sendable {
  /// The proxy mode, as a value of `--proxy-mode`.
  public var mode: String
  /// The reason that the kernel is not in sync with the service table, or nil if it is.
  public var failure: String?
  /// Non-fatal problems, such as a node that has no route.
  public var problems: [String] = []
  /// The revision up to which the kernel is in sync. It advances only for an `EndpointDrainKey`.
  public private(set) var acknowledged: Int64 = 0
  /// The number of times that this process has reverted another program's changes to the kernel.
  public private(set) var repairs: Int64 = 0
  public private(set) var lastDrift: Drift?

  /// One occurrence of a difference between the kernel and the service table.
  public struct Drift: Equatable, Sendable {
    public let differences: Int64
    public let time: WallTime
  }

  public init(mode: String) {
    self.mode = mode
  }

  public static func storeKey(_ node: String) -> Bytes { Bytes("/nodes/\(node)/actual/proxy") }

  public mutating func acknowledgeRevision(_ revision: Int64) {
    acknowledged = max(acknowledged, revision)
  }

  public mutating func recordRepair(differences: Int, at time: WallTime) {
    repairs += 1
    lastDrift = Drift(differences: Int64(differences), time: time)
  }

  // MARK: - JSON

  /// Invalid members are ignored.
  public init(_ json: JSONObject) {
    mode = json["mode"]?.string ?? ""
    failure = json["failure"]?.string
    problems = (json["problems"]?.array ?? []).compactMap(\.string)
    acknowledged = json["acknowledged"]?.int64 ?? 0
    repairs = json["repairs"]?.int64 ?? 0
    if let drift = json["lastDrift"], let differences = drift["differences"]?.int64,
      let time = drift["time"]?.string.flatMap(WallTime.init(rfc3339:))
    {
      lastDrift = Drift(differences: differences, time: time)
    }
  }

  public var json: JSONObject {
    var json = JSONObject()
    json["mode"] = .string(mode)
    json["failure"] = failure.map(JSONValue.string)
    if !problems.isEmpty { json["problems"] = .array(problems.map(JSONValue.string)) }
    json["acknowledged"] = .number(JSONNumber(acknowledged))
    json["repairs"] = .number(JSONNumber(repairs))
    json["lastDrift"] = lastDrift.map {
      ["differences": .number(JSONNumber($0.differences)), "time": .string($0.time.rfc3339)]
    }
    return json
  }

  public var encoded: Bytes { Bytes(JSONValue.object(json).text()) }
}
