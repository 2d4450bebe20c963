public import Base
import JSON

/// A request to shut down a node.
public struct NodeShutdownRequest: Hashable, Sendable {
  public let id: String
  /// The ID of the boot to shut down. The request is ignored in any other boot.
  public let boot: String
  /// The longest grace period of regular pods, which stop first.
  public let graceSeconds: Int
  public let criticalGraceSeconds: Int
  /// Whether the pods' containers start again after the shutdown, as for `keelson down`. Otherwise
  /// the pods fail, as with the kubelet.
  public var preservesPods = false
  /// Whether pods leave their Services before they stop. Useful only if other nodes keep running.
  public var drains = true

  public enum Progress: String, Sendable {
    case stopping
    /// All pods have stopped, but that is not reported to the store yet.
    case stopped
    case reported
  }

  /// The time for SIGKILL to work and for a pod to be torn down.
  private static let teardownSeconds = 10

  public init(id: String, boot: String, graceSeconds: Int, criticalGraceSeconds: Int) {
    self.id = id
    self.boot = boot
    self.graceSeconds = graceSeconds
    self.criticalGraceSeconds = criticalGraceSeconds
  }

  /// The longest time for which critical pods wait for the regular pods to stop.
  var regularPodsTimeMax: Duration { Self.maxDuration(graceSeconds: graceSeconds) }

  /// All pods should have stopped within this time.
  public var timeMax: Duration {
    regularPodsTimeMax + Self.maxDuration(graceSeconds: criticalGraceSeconds)
  }

  private static func maxDuration(graceSeconds: Int) -> Duration {
    .seconds(EvictionTerminationSettings.drainSecondsMax + graceSeconds + teardownSeconds)
  }

  // MARK: - The kubelet's messages

  static let rejection = PodFailure(
    reason: "NodeShutdown", message: "Pod was rejected as the node is shutting down.")

  func terminationFailure(isCritical: Bool) -> PodFailure {
    let grace = isCritical ? criticalGraceSeconds : graceSeconds
    return PodFailure(
      reason: "Terminated", message: "Pod was terminated in response to imminent node shutdown.",
      disruption: EvictionTerminationSettings(graceSecondsMax: grace, drains: drains))
  }

  // MARK: - File encoding

  private static let format = "keelson.node-shutdown/1"
  /// The format of a request with `preservesPods`.
  private static let preservingFormat = "keelson.node-stop/1"

  public var encoded: Bytes {
    encodeStateFile(
      format: preservesPods ? Self.preservingFormat : Self.format,
      [
        "id": .string(id), "boot": .string(boot), "drains": .bool(drains),
        "graceSeconds": .integer(graceSeconds),
        "criticalGraceSeconds": .integer(criticalGraceSeconds),
      ])
  }

  public init(decoding bytes: Bytes) throws(PodFileError) {
    let json = try? JSONValue(parsing: bytes)
    let preservesPods = json?["format"]?.string == Self.preservingFormat
    let file = try StateFileReader(
      bytes, format: preservesPods ? Self.preservingFormat : Self.format)
    self.init(
      id: try file["id"].string(), boot: try file["boot"].string(),
      graceSeconds: try file["graceSeconds"].readGraceSeconds(),
      criticalGraceSeconds: try file["criticalGraceSeconds"].readGraceSeconds())
    (self.preservesPods, drains) = (preservesPods, json?["drains"] != false)
  }
}
