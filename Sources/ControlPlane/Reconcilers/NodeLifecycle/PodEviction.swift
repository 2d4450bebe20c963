import Base
import JSON
import Objects
import ReconcilerKit

/// Sends pods away from a node whose NoExecute taints they do not tolerate any longer, and says of
/// a silent node's pods that they are not ready (kube-controller-manager's taint eviction and node
/// lifecycle controllers).
struct PodEviction {
  let node: StoredObject
  private let session: NodeSession
  let now: WallTime
  var plantedBug: PlantedBug?

  init(node: StoredObject, session: NodeSession, now: WallTime) {
    self.node = node
    self.session = session
    self.now = now
  }

  private var isSilent: Bool { !session.isHeard }

  private var taints: [Taint] {
    (node.node?.taints ?? []).filter { $0.effect == .noExecute }
  }

  func plan(for pods: ArraySlice<StoredObject>, in view: ClusterView) -> Plan {
    var plan = Plan(order: .independent)
    let taints = taints
    guard !taints.isEmpty || isSilent else { return plan }
    let graceEnd = isSilent ? ReadinessGrace.end(for: node, in: view, now: now) : nil
    for pod in pods {
      guard let facts = pod.pod, !facts.hasEnded else { continue }
      if !pod.meta.isBeingDeleted, let due = due(pod, facts.demands, taints) {
        if due <= now {
          plan.steps.append(evict(pod))
          continue
        }
        let wait = wait(until: due)
        plan.lookAgain = min(plan.lookAgain ?? wait, wait)
      }
      guard let graceEnd, facts.isReady else { continue }
      if graceEnd <= now {
        plan.steps.append(markNotReady(pod))
      } else {
        let wait = wait(until: graceEnd)
        plan.lookAgain = min(plan.lookAgain ?? wait, wait)
      }
    }
    return plan
  }

  /// A day at most: what pods tolerate may be more than a clock can count.
  private func wait(until due: WallTime) -> Duration {
    let (left, overflow) = due.milliseconds.subtractingReportingOverflow(now.milliseconds)
    return overflow ? .seconds(86_400) : min(.milliseconds(left), .seconds(86_400))
  }

  /// When the pod has to leave; nil: never.
  private func due(_ pod: StoredObject, _ demands: PodDemands, _ taints: [Taint]) -> WallTime? {
    if plantedBug.is(.slowNodeReplaced), !taints.isEmpty { return now }
    var earliest: WallTime?
    for taint in taints {
      // Only the first toleration that matches counts (core/v1/helper GetMatchingTolerations).
      let toleration = demands.tolerations.first { $0.tolerates(taint) }
      let due: WallTime
      if toleration == nil {
        due = now
      } else if let seconds = toleration?.seconds {
        due = Self.time(since(taint, pod), plus: seconds)
      } else {
        continue
      }
      earliest = min(earliest ?? due, due)
    }
    return earliest
  }

  /// The pod's time begins with the taint, or when the pod came to the node if that was later.
  private func since(_ taint: Taint, _ pod: StoredObject) -> WallTime {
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
    [.unchanged(node)] + (isSilent ? session.guards : [])
  }

  private func evict(_ pod: StoredObject) -> Step {
    let full = "\(pod.objectKey?.namespace ?? "")/\(pod.objectKey?.name ?? "")"
    var options = DeleteOptions()
    options.disruption = Disruption(
      reason: "DeletionByTaintManager", message: "Taint manager: deleting due to NoExecute taint")
    return Step(
      [.delete(pod, options)], guards: guards,
      event: EventNote(
        regarding: pod, reason: "TaintManagerEviction",
        message: "Marking for deletion Pod \(full)"))
  }

  private func markNotReady(_ pod: StoredObject) -> Step {
    var changed = CoreV1.Pod(pod)
    if var ready = changed.status.conditions["Ready"] {
      (ready.status, ready.lastTransitionTime) = ("False", now)
      changed.status.conditions.replace(ready)
    }
    return Step(
      [.updateStatus(from: pod, to: changed.json)], guards: session.guards,
      event: EventNote(
        regarding: pod, type: .warning, reason: "NodeNotReady", message: "Node is not ready"))
  }
}
