import JSON
import Objects
import ReconcilerKit

/// Decides how a failed pod affects its Job. The first matching rule applies (batch/v1
/// PodFailurePolicy).
struct PodFailurePolicy {
  let rules: [BatchV1.PodFailurePolicyRule]

  enum Action: Hashable {
    case count, ignore, failIndex
    case failJob(message: String)
  }

  func action(for pod: StoredObject) -> Action {
    for (index, rule) in rules.enumerated() {
      let finding =
        Self.exitCodeMatchMessage(of: pod, rule) ?? Self.conditionMatchMessage(of: pod, rule)
      guard let finding else { continue }
      switch rule.action {
      case "Ignore": return .ignore
      case "FailIndex": return .failIndex
      case "FailJob": return .failJob(message: "\(finding) matching FailJob rule at index \(index)")
      default: return .count
      }
    }
    return .count
  }

  private static func exitCodeMatchMessage(
    of pod: StoredObject, _ rule: BatchV1.PodFailurePolicyRule
  ) -> String? {
    guard let codes = rule.onExitCodes else { return nil }
    for container in JobPod.containerStatuses(of: pod) {
      let name = container.name
      guard let code = container.state.terminated?.exitCode, code != 0,
        name == codes.containerName ?? name, codes.values.contains(code) == (codes.operator == "In")
      else { continue }
      return "Container \(name) for pod \(pod.meta.namespace)/\(pod.meta.name) "
        + "failed with exit code \(code)"
    }
    return nil
  }

  private static func conditionMatchMessage(
    of pod: StoredObject, _ rule: BatchV1.PodFailurePolicyRule
  ) -> String? {
    let patterns = rule.onPodConditions
    let found = CoreV1.Pod(pod).status.conditions.first { condition in
      patterns.contains { $0.type == condition.type && $0.status == condition.status }
    }
    return found.map { "Pod \(pod.meta.namespace)/\(pod.meta.name) has condition \($0.type)" }
  }
}
