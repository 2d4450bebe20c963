import Base
import JSON
import Objects
import ReconcilerKit

/// Decides which pods of a DaemonSet to create and delete next.
///
/// Each node is first reconciled on its own. The rolling update then replaces as many available,
/// outdated pods as its budget allows, counting the updates already in progress.
struct DaemonRollout {
  var strategy: Strategy
  private let set: WorkloadSetSnapshot
  private let template: DaemonPodTemplate
  private let podsByNode: DaemonPodsByNode
  private let control: PodControl
  private lazy var creationsMax = control.creationsMax
  private var random: PRNG
  private var setPlan = WorkloadSetPlan()

  enum Strategy {
    case onDelete
    /// The old pod is deleted first. The limit is the number of nodes without an available pod.
    case replace(maxUnavailable: Int)
    /// The new pod is created first. The limit is the number of nodes with both pods.
    case surge(maxSurge: Int)

    init(_ strategy: AppsV1.DaemonSetUpdateStrategy, nodes: Int64) {
      func scaledNodeCount(_ value: IntOrString?) -> Int {
        Int(value?.resolvedValue(of: max(1, nodes), rounding: .up) ?? 0)
      }
      let surge = scaledNodeCount(strategy.rollingUpdate?.maxSurge)
      self =
        if strategy.type == "OnDelete" {
          .onDelete
        } else if surge > 0 {
          .surge(maxSurge: surge)
        } else {
          .replace(maxUnavailable: max(1, scaledNodeCount(strategy.rollingUpdate?.maxUnavailable)))
        }
    }
  }

  private typealias NodePods = DaemonPodsByNode.NodePods

  init(_ set: WorkloadSetSnapshot, in view: ClusterView, random: PRNG) {
    self.set = set
    self.random = random
    template = DaemonPodTemplate(of: set.object)
    podsByNode = DaemonPodsByNode(set.pods, template: template, in: view)
    control = PodControl(of: set.object)
    strategy = Strategy(AppsV1.DaemonSet(set.object).spec.updateStrategy, nodes: podsByNode.desired)
  }

  mutating func planPodChanges() -> WorkloadSetPlan {
    setPlan.status = podsByNode.status(of: set.object)
    for (node, pod) in podsByNode.podsForMissingNodes {
      delete(pod, guardedBy: [.absent(.object(ObjectKey(.node, name: node)))])
    }
    for site in podsByNode.nodes { reconcileNode(site) }
    switch strategy {
    case .onDelete: break
    case .replace(let maxUnavailable): deleteOutdatedPods(maxUnavailable: maxUnavailable)
    case .surge(let maxSurge): createSurgePods(maxSurge: maxSurge)
    }
    return setPlan
  }

  // MARK: - Per-node reconciliation

  private mutating func reconcileNode(_ site: NodePods) {
    if site.eligibility == .ineligible {
      for pod in site.pods { delete(pod, guardedBy: [.unchanged(site.node)]) }
    } else if site.eligibility == .eligible, site.pods.allSatisfy(\.isTerminal) {
      for pod in site.pods.dropLast() { deleteTerminalPod(pod, on: site) }
      createPod(on: site)
    } else {
      for pod in site.pods where pod.isTerminal && !awaitsReplacement(pod, on: site) {
        deleteTerminalPod(pod, on: site)
      }
      if site.pods.count > 1 { deleteExcessPods(site.active) }
    }
  }

  /// Whether a failed surge pod must be retained, because it holds the failure count for the next
  /// attempt.
  private func awaitsReplacement(_ pod: WorkloadSetPod, on site: NodePods) -> Bool {
    guard case .surge = strategy, site.eligibility == .eligible, pod.isUpdated else { return false }
    return pod.object === site.lastTerminalPod?.object && !site.active.contains(where: \.isUpdated)
  }

  /// Deletes all but one pod. During a surge, a ready old pod also remains until the new one is
  /// available.
  private mutating func deleteExcessPods(_ pods: [WorkloadSetPod]) {
    guard var retained = pods.first(where: \.isReady) ?? pods.first else { return }
    var readyOldPod: WorkloadSetPod?
    if case .surge = strategy, let new = pods.first(where: \.isUpdated) {
      retained = new
      if !new.isAvailable { readyOldPod = pods.first { !$0.isUpdated && $0.isReady } }
    }
    for pod in pods where pod.object !== retained.object && pod.object !== readyOldPod?.object {
      delete(pod, guardedBy: [.unchanged(retained.object)])
    }
  }

  // MARK: - Rolling update

  /// The nodes whose only active pod has an outdated template.
  private var outdated: [(site: NodePods, pod: WorkloadSetPod)] {
    podsByNode.nodes.compactMap { site in
      guard site.eligibility != .ineligible, site.pods.contains(where: { !$0.isUpdated }) else {
        return nil
      }
      let active = site.active
      return active.count == 1 && !active[0].isUpdated ? (site, active[0]) : nil
    }
  }

  /// Unavailable pods are deleted regardless of the budget.
  private mutating func deleteOutdatedPods(maxUnavailable: Int) {
    let unavailable = podsByNode.nodes.count {
      $0.eligibility != .ineligible && !$0.pods.contains(where: \.isHealthy)
    }
    let outdated = outdated.map(\.pod)
    for pod in outdated where !pod.isAvailable { delete(pod) }
    for pod in outdated.filter(\.isAvailable).prefix(max(0, maxUnavailable - unavailable)) {
      delete(pod)
    }
  }

  /// Unavailable pods get a replacement regardless of the budget.
  private mutating func createSurgePods(maxSurge: Int) {
    let outdated = outdated.filter { $0.site.eligibility == .eligible }
    let urgent = outdated.filter { !$0.pod.isAvailable }
    let surging = urgent.count + podsByNode.nodes.count { $0.pods.count > 1 && $0.active.count > 1 }
    let withinBudget = outdated.filter(\.pod.isAvailable).prefix(max(0, maxSurge - surging))
    for (site, _) in urgent + withinBudget { createPod(on: site) }
  }

  // MARK: - Steps

  /// The node's last terminal pod remains until the new pod exists, because the backoff is read
  /// from it.
  private mutating func createPod(on site: NodePods) {
    let backoff = site.lastTerminalPod.map { DaemonPodFailureBackoff(after: $0, now: set.now) }
    if let wait = backoff?.wait, wait > .zero { return setPlan.requeueDelays.append(wait) }
    guard setPlan.steps.count < creationsMax else { return }
    let pod = template.makePod(
      named: ObjectNameGenerator.generateName("\(set.object.meta.name)-", &random),
      on: site.node.meta.name,
      revision: set.updateRevision, annotations: backoff?.annotations ?? [:])
    var step = control.createStep(pod)
    step.preconditions += ([site.node] + site.active.map(\.object)).map(StepPrecondition.unchanged)
    setPlan.steps.append(step)
  }

  private mutating func delete(_ pod: WorkloadSetPod, guardedBy guards: [StepPrecondition] = []) {
    guard !pod.isTerminating else { return }
    var step = control.deleteStep(pod.object)
    step.preconditions += guards
    setPlan.steps.append(step)
  }

  private mutating func deleteTerminalPod(_ pod: WorkloadSetPod, on site: NodePods) {
    let meta = pod.object.meta
    let description = "daemon pod \(meta.namespace)/\(meta.name) on node \(site.node.meta.name)"
    var step = control.deleteStep(pod.object)
    step.event =
      pod.object.pod?.phase == .failed
      ? PlannedEvent.warning(
        set.object, "FailedDaemonPod", "Found failed \(description), will try to kill it")
      : PlannedEvent.normal(
        set.object, "SucceededDaemonPod", "Found succeeded \(description), will try to delete it")
    setPlan.steps.append(step)
  }
}
