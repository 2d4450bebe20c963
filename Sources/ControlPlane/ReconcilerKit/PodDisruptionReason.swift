public import Base
public import JSON
import Objects

/// The reason why the cluster terminates a healthy pod, as stored in its `DisruptionTarget`
/// condition.
public struct PodDisruptionReason: Hashable, Sendable {
  public let reason: String
  public let message: String

  public init(reason: String, message: String) {
    self.reason = reason
    self.message = message
  }

  /// Sets the condition in a pod's status, replacing any existing one.
  public func setCondition(_ pod: inout JSONObject, at now: WallTime) {
    let condition: JSONValue = [
      "type": "DisruptionTarget", "status": "True", "lastProbeTime": nil,
      "lastTransitionTime": .string(now.rfc3339), "reason": .string(reason),
      "message": .string(message),
    ]
    pod.editMember("status") { status in
      let others = (status["conditions"]?.array ?? []).filter { $0["type"] != condition["type"] }
      status["conditions"] = .array(others + [condition])
    }
  }
}
