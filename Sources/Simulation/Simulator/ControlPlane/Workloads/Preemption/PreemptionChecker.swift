import Objects
import ReconcilerKit

/// Checks every bind and preemption in `PreemptionScenario`, by any scheduler.
struct PreemptionChecker: HistoryChecker {
  static let name = "preemption"
  private typealias Role = PreemptionScenario.PodRole

  let minAvailable: Int
  /// For each node, the number of pods that may still be preempted for the pods nominated to it.
  var allowances: [String: Int] = [:]

  static func isPreemption(_ change: ObservedRevision.Change) -> Bool {
    let conditions = change.new.map(CoreV1.Pod.init)?.status.conditions ?? []
    return change.kind == .pod && change.isDeletion
      && conditions.contains { $0.reason == "PreemptionByScheduler" }
  }

  mutating func findViolation(_ moment: ObservedRevision) -> String? {
    guard let change = moment.changes.first(where: { $0.kind == .pod }), let pod = change.new else {
      return nil
    }
    let node = pod.pod?.node ?? ""
    if Self.isPreemption(change), let victim = change.old {
      return checkPreemption(victim: victim, on: node, moment.view)
    }
    if !node.isEmpty, change.old?.pod?.node.isEmpty == true {
      return checkPodBinding(to: node, moment.view)
    }
    guard let nominated = Self.nominatedNode(of: pod),
      nominated != change.old.flatMap(Self.nominatedNode)
    else { return nil }
    allowances[nominated, default: 0] += Role(pod) == .loner ? PreemptionScenario.podsPerNode : 1
    return nil
  }

  private mutating func checkPreemption(victim: StoredObject, on node: String, _ view: ClusterView)
    -> String?
  {
    let name = victim.meta.name
    let preemptors = view.pods(onNode: "").filter {
      Self.nominatedNode(of: $0) == node && $0.pod?.priority ?? 0 > victim.pod?.priority ?? 0
        && (Role($0) == .urgent || Role($0) == .loner)
    }
    guard !preemptors.isEmpty else { return "\(name) is preempted, and for no pod that may do so" }
    allowances[node, default: 0] -= 1
    guard allowances[node, default: 0] >= 0 else {
      return "\(name) is a victim too many on \(node)"
    }
    let healthy = view.objects(.pod).count { Role($0) == .kept && $0.isAvailable }
    guard Role(victim) == .kept, victim.isAvailable, healthy < minAvailable else { return nil }
    return "\(name) is preempted, which leaves \(healthy) healthy pods of \(minAvailable)"
  }

  private func checkPodBinding(to node: String, _ view: ClusterView) -> String? {
    let roles = view.pods(onNode: node).filter { $0.pod?.isTerminal == false }.map(Role.init)
    if roles.count > PreemptionScenario.podsPerNode { return "\(node) has \(roles.count) pods" }
    return roles.contains(.loner) && roles.contains(.batch)
      ? "\(node) has the loner and batch" : nil
  }

  private static func nominatedNode(of pod: StoredObject) -> String? {
    let node = CoreV1.Pod(pod).status.nominatedNodeName
    return node.isEmpty ? nil : node
  }
}
