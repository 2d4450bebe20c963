public import Base
public import JSON
import Objects

/// Says why the cluster ends a pod that did nothing wrong: its condition `DisruptionTarget`.
public struct Disruption: Hashable, Sendable {
  public let reason: String
  public let message: String

  public init(reason: String, message: String) {
    self.reason = reason
    self.message = message
  }

  /// Writes the condition into a pod's status, in place of an earlier one.
  public func setCondition(_ pod: inout JSONObject, at now: WallTime) {
    let condition: JSONValue = [
      "type": "DisruptionTarget", "status": "True", "lastProbeTime": nil,
      "lastTransitionTime": .string(now.rfc3339), "reason": .string(reason),
      "message": .string(message),
    ]
    pod.edit("status") { status in
      let others = (status["conditions"]?.array ?? []).filter { $0["type"] != condition["type"] }
      status["conditions"] = .array(others + [condition])
    }
  }
}
