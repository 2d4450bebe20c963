import Base
import JSON
import Objects
import ReconcilerKit

/// Sends pods away from a node whose NoExecute taints they do not tolerate any longer, and says of
/// a silent node's pods that they are not ready (kube-controller-manager's taint eviction and node
/// lifecycle controllers).
struct PodEviction {
  let node: StoredObject
  private let liveness: NodeLiveness
  let now: WallTime
  var plantedBug: PlantedBug?

  init(node: StoredObject, liveness: NodeLiveness, now: WallTime) {
    self.node = node
    self.liveness = liveness
    self.now = now
  }

  private var isUnresponsive: Bool { !liveness.isResponsive }

  private var taints: [Taint] {
    (node.node?.taints ?? []).filter { $0.effect == .noExecute }
  }

  func plan(for pods: ArraySlice<StoredObject>, in view: ClusterView) -> Plan {
    var plan = Plan(order: .independent)
    let taints = taints
    guard !taints.isEmpty || isUnresponsive else { return plan }
    let graceEnd = isUnresponsive ? ReadinessGrace.end(for: node, in: view, now: now) : nil
    for pod in pods {
      guard let info = pod.pod, !info.isTerminal else { continue }
      if !pod.meta.isBeingDeleted, let evictionTime = evictionTime(pod, info.requirements, taints) {
        if evictionTime <= now {
          plan.steps.append(evict(pod))
          continue
        }
        let wait = wait(until: evictionTime)
        plan.requeueAfter = min(plan.requeueAfter ?? wait, wait)
      }
      guard let graceEnd, info.isReady else { continue }
      if graceEnd <= now {
        plan.steps.append(markNotReady(pod))
      } else {
        let wait = wait(until: graceEnd)
        plan.requeueAfter = min(plan.requeueAfter ?? wait, wait)
      }
    }
    return plan
  }

  /// A day at most: what pods tolerate may be more than a clock can count.
  private func wait(until evictionTime: WallTime) -> Duration {
    let (remaining, overflow) = evictionTime.milliseconds.subtractingReportingOverflow(
      now.milliseconds)
    return overflow ? .seconds(86_400) : min(.milliseconds(remaining), .seconds(86_400))
  }

  /// When the pod has to leave; nil: never.
  private func evictionTime(_ pod: StoredObject, _ requirements: PodRequirements, _ taints: [Taint])
    -> WallTime?
  {
    if plantedBug.is(.slowNodeReplaced), !taints.isEmpty { return now }
    var earliest: WallTime?
    for taint in taints {
      // Only the first toleration that matches counts (core/v1/helper GetMatchingTolerations).
      let toleration = requirements.tolerations.first { $0.tolerates(taint) }
      let evictionTime: WallTime
      if toleration == nil {
        evictionTime = now
      } else if let seconds = toleration?.seconds {
        evictionTime = Self.time(tolerationStart(taint, pod), plus: seconds)
      } else {
        continue
      }
      earliest = min(earliest ?? evictionTime, evictionTime)
    }
    return earliest
  }

  /// The pod's time begins with the taint, or when the pod came to the node if that was later.
  private func tolerationStart(_ taint: Taint, _ pod: StoredObject) -> WallTime {
    let bound = CoreV1.Pod(pod).status.conditions["PodScheduled"]?.lastTransitionTime
    return max(taint.timeAdded ?? now, bound ?? taint.timeAdded ?? now)
  }

  /// Clamped to 64 bits; a time below zero counts as none.
  static func time(_ start: WallTime, plus seconds: Int64) -> WallTime {
    let (product, overflow) = max(0, seconds).multipliedReportingOverflow(by: 1000)
    let (sum, sumOverflow) = start.milliseconds.addingReportingOverflow(product)
    return WallTime(milliseconds: overflow || sumOverflow ? .max : sum)
  }

  /// The Node as it was read, and its silence: a node that came back keeps its pods.
  private var guards: [Guard] {
    [.unchanged(node)] + (isUnresponsive ? liveness.guards : [])
  }

  private func evict(_ pod: StoredObject) -> Step {
    let podName = "\(pod.objectKey?.namespace ?? "")/\(pod.objectKey?.name ?? "")"
    var options = DeleteOptions()
    options.disruption = Disruption(
      reason: "DeletionByTaintManager", message: "Taint manager: deleting due to NoExecute taint")
    return Step(
      [.delete(pod, options)], guards: guards,
      event: PlannedEvent(
        regarding: pod, reason: "TaintManagerEviction",
        message: "Marking for deletion Pod \(podName)"))
  }

  private func markNotReady(_ pod: StoredObject) -> Step {
    var changed = CoreV1.Pod(pod)
    if var ready = changed.status.conditions["Ready"] {
      (ready.status, ready.lastTransitionTime) = ("False", now)
      changed.status.conditions.replace(ready)
    }
    return Step(
      [.updateStatus(from: pod, to: changed.json)], guards: liveness.guards,
      event: PlannedEvent(
        regarding: pod, type: .warning, reason: "NodeNotReady", message: "Node is not ready"))
  }
}
