import Base
import JSON
import Objects
import ReconcilerKit

/// Evicts pods that no longer tolerate their node's NoExecute taints, and marks the pods of an
/// unresponsive node as not ready (kube-controller-manager's taint eviction and node lifecycle
/// controllers).
struct TaintEviction {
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
        let wait = cappedDelay(until: evictionTime)
        plan.requeueAfter = min(plan.requeueAfter ?? wait, wait)
      }
      guard let graceEnd, info.isReady else { continue }
      if graceEnd <= now {
        plan.steps.append(markNotReadyStep(pod))
      } else {
        let wait = cappedDelay(until: graceEnd)
        plan.requeueAfter = min(plan.requeueAfter ?? wait, wait)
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

  /// A toleration starts when the taint was added, or when the pod was bound if that was later.
  private func tolerationStart(_ taint: Taint, _ pod: StoredObject) -> WallTime {
    let bound = CoreV1.Pod(pod).status.conditions["PodScheduled"]?.lastTransitionTime
    return max(taint.timeAdded ?? now, bound ?? taint.timeAdded ?? now)
  }

  /// Adds seconds, saturating at 64 bits. A negative number counts as 0.
  static func time(_ start: WallTime, plus seconds: Int64) -> WallTime {
    let (product, overflow) = max(0, seconds).multipliedReportingOverflow(by: 1000)
    let (sum, sumOverflow) = start.milliseconds.addingReportingOverflow(product)
    return WallTime(milliseconds: overflow || sumOverflow ? .max : sum)
  }

  /// Guards that the Node is unchanged and still unresponsive, so that a recovered node keeps its
  /// pods.
  private var guards: [Guard] {
    [.unchanged(node)] + (isUnresponsive ? liveness.guards : [])
  }

  private func evictionStep(_ pod: StoredObject) -> Step {
    let podName = "\(pod.objectKey?.namespace ?? "")/\(pod.objectKey?.name ?? "")"
    var options = DeleteOptions()
    options.disruption = PodDisruptionReason(
      reason: "DeletionByTaintManager", message: "Taint manager: deleting due to NoExecute taint")
    return Step(
      [.delete(pod, options)], guards: guards,
      event: PlannedEvent(
        regarding: pod, reason: "TaintManagerEviction",
        message: "Marking for deletion Pod \(podName)"))
  }

  private func markNotReadyStep(_ pod: StoredObject) -> Step {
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
