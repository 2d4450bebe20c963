import Base
import JSON
import Objects
import ReconcilerKit

/// Evicts pods that no longer tolerate their node's NoExecute taints, and marks the pods of an
/// unresponsive node as not ready (kube-controller-manager's taint eviction and node lifecycle
/// controllers).
struct TaintEviction {
  let node: StoredObject
  let liveness: NodeLiveness
  let now: WallTime
  let plantedBug: PlantedBug?

  private var isUnresponsive: Bool { !liveness.isResponsive }

  private var taints: [Taint] { (node.node?.taints ?? []).filter { $0.effect == .noExecute } }

  func plan(for pods: ArraySlice<StoredObject>, in view: ClusterView) -> ReconcilePlan {
    var plan = ReconcilePlan(order: .independent)
    let taints = taints
    guard !taints.isEmpty || isUnresponsive else { return plan }
    let graceEnd =
      isUnresponsive ? ReadinessGracePeriod.endTime(for: node, in: view, now: now) : nil
    for pod in pods {
      guard let info = pod.pod, !info.isTerminal else { continue }
      if !pod.meta.isBeingDeleted, let evictionTime = evictionTime(pod, info.requirements, taints) {
        if evictionTime <= now {
          plan.steps.append(evictionStep(pod))
          continue
        }
        plan.requeue(within: cappedDelay(until: evictionTime))
      }
      guard let graceEnd, info.isReady else { continue }
      if graceEnd <= now {
        plan.steps.append(markNotReadyStep(pod))
      } else {
        plan.requeue(within: cappedDelay(until: graceEnd))
      }
    }
    return plan
  }

  /// Returns the delay, capped at one day, because a toleration may be long enough to overflow.
  private func cappedDelay(until evictionTime: WallTime) -> Duration {
    let (remaining, overflow) = evictionTime.milliseconds.subtractingReportingOverflow(
      now.milliseconds)
    return overflow ? .seconds(86_400) : min(.milliseconds(remaining), .seconds(86_400))
  }

  /// Returns when the pod must be evicted, or nil for never.
  private func evictionTime(_ pod: StoredObject, _ requirements: PodRequirements, _ taints: [Taint])
    -> WallTime?
  {
    if plantedBug.is(.slowNodeReplaced), !taints.isEmpty { return now }
    return taints.compactMap { taint -> WallTime? in
      // Only the first toleration that matches counts (core/v1/helper GetMatchingTolerations).
      guard let toleration = requirements.tolerations.first(where: { $0.tolerates(taint) })
      else { return now }
      return toleration.seconds.map { tolerationStart(taint, pod).adding(seconds: max(0, $0)) }
    }.min()
  }

  /// A toleration starts when the taint was added, or when the pod was bound if that was later.
  private func tolerationStart(_ taint: Taint, _ pod: StoredObject) -> WallTime {
    let bound = CoreV1.Pod(pod).status.conditions["PodScheduled"]?.lastTransitionTime
    return max(taint.timeAdded ?? now, bound ?? taint.timeAdded ?? now)
  }

  /// Guards that the Node is unchanged and still unresponsive, so that a recovered node keeps its
  /// pods.
  private var preconditions: [StepPrecondition] {
    [.unchanged(node)] + (isUnresponsive ? liveness.preconditions : [])
  }

  private func evictionStep(_ pod: StoredObject) -> WriteStep {
    var options = DeleteOptions()
    options.disruption = PodDisruptionReason(
      reason: "DeletionByTaintManager", message: "Taint manager: deleting due to NoExecute taint")
    return WriteStep(
      [.delete(pod, options)], guards: preconditions,
      event: .normal(pod, "TaintManagerEviction", "Marking for deletion Pod \(pod.qualifiedName)"))
  }

  private func markNotReadyStep(_ pod: StoredObject) -> WriteStep {
    var changed = CoreV1.Pod(pod)
    if var ready = changed.status.conditions["Ready"] {
      (ready.status, ready.lastTransitionTime) = ("False", now)
      changed.status.conditions.replace(ready)
    }
    return WriteStep(
      [.updateStatus(from: pod, to: changed.json)], guards: liveness.preconditions,
      event: .warning(pod, "NodeNotReady", "Node is not ready"))
  }
}
