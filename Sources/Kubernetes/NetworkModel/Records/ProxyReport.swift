public import Base
public import JSON

/// A node's proxy tells the control plane all that it has to say in this one value. The key is
/// leased: a proxy counts as alive for as long as its report stands.
public struct ProxyReport: Equatable, Sendable {
  /// The back end, as `--proxy-mode` spells it.
  public var mode: String
  /// The reason why the kernel does not hold the table; nil while it does.
  public var failure: String?
  /// Faults that leave the rest working, such as a node to which no route leads.
  public var problems: [String] = []
  /// The kernel holds everything up to this revision. It moves only when a `DrainKey` asks.
  public private(set) var acknowledged: Int64 = 0
  /// The number of times that this process has undone somebody else's changes to the kernel.
  public private(set) var repairs: Int64 = 0
  public private(set) var lastDrift: Drift?

  /// One occasion on which the kernel differed from the table.
  public struct Drift: Equatable, Sendable {
    public let differences: Int64
    public let time: WallTime
  }

  public init(mode: String) {
    self.mode = mode
  }

  public static func key(_ node: String) -> Bytes { Bytes("/nodes/\(node)/actual/proxy") }

  public mutating func acknowledge(_ revision: Int64) {
    acknowledged = max(acknowledged, revision)
  }

  public mutating func recordRepair(differences: Int, at time: WallTime) {
    repairs += 1
    lastDrift = Drift(differences: Int64(differences), time: time)
  }

  // MARK: - JSON

  /// Reads a stored report. Members that make no sense count as absent.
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
