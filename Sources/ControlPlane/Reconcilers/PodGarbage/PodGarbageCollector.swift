import Base
import JSON
public import Objects
public import ReconcilerKit

/// Deletes pods that nothing else would: those of deleted nodes, terminating ones that are
/// unscheduled or on an out-of-service node, and the oldest terminated ones above a threshold
/// (kube-controller-manager's pod garbage collector).
public struct PodGarbageCollector: Reconciler {
  public let name = "pod-garbage"
  public let collections: [KeyCollection] = [.objects(.pod), .objects(.node), .nodes]

  /// Above this number, terminated pods are deleted, oldest first (--terminated-pod-gc-threshold).
  public let terminatedPodsMax: Int

  /// How long a node may be missing before its pods are deleted (podgc's quarantine).
  private static let nodeGrace = Duration.seconds(40)
  private static let removalsMax = 500

  public init(terminatedPodsMax: Int = 12_500) {
    precondition(terminatedPodsMax >= 0, "a number of pods")
    self.terminatedPodsMax = terminatedPodsMax
  }

  // MARK: - Watched changes

  public func affectedKeys(
    old: StoredObject?, new: StoredObject?, in view: ClusterView
  ) -> [WorkKey] {
    guard let key = (new ?? old)?.key else { return [] }
    switch key {
    case .object(let object) where object.kind == .pod:
      guard let new, let info = new.pod else { return [] }
      var keys: [WorkKey] = []
      if info.node.isEmpty ? new.meta.isBeingDeleted : Self.isNodeMissing(info.node, in: view) {
        keys.append(.object(object))
      } else if Self.isDisruptionTarget(new) || Self.outOfServiceNode(of: new, in: view) != nil {
        keys.append(.object(object))
      }
      if info.isTerminal, old?.pod?.isTerminal != true, view.count(of: .pod) > terminatedPodsMax {
        keys.append(.everything)
      }
      return keys
    case .object(let object) where object.kind == .node:
      let hasChanged = old.map(Self.isOutOfService) != new.map(Self.isOutOfService)
      return hasChanged ? Self.podKeys(of: object.name, in: view) : []
    case .actualNode(let node):
      let requests = NodeLifecycleReconciler.requestsRegistration
      return old.map(requests) != new.map(requests) ? Self.podKeys(of: node, in: view) : []
    default: return []
    }
  }

  private static func podKeys(of node: String, in view: ClusterView) -> [WorkKey] {
    view.pods(onNode: node).map { .key($0.key) }
  }

  /// Whether the Node does not exist, and no agent is about to register it.
  private static func isNodeMissing(_ node: String, in view: ClusterView) -> Bool {
    view[ObjectKey(.node, name: node)] == nil
      && view[.actualNode(node)].map(NodeLifecycleReconciler.requestsRegistration) != true
  }

  /// Whether the node is not ready and has the taint by which an administrator confirms that it
  /// runs nothing.
  static func isOutOfService(_ node: StoredObject) -> Bool {
    guard let info = node.node, !info.isReady else { return false }
    return info.taints.contains { $0.key == "node.kubernetes.io/out-of-service" }
  }

  /// Returns the node of a deleted pod if it is out of service, and so will never report the pod's
  /// termination.
  private static func outOfServiceNode(of pod: StoredObject, in view: ClusterView) -> StoredObject?
  {
    guard pod.meta.isBeingDeleted, let name = pod.pod?.node else { return nil }
    return view[ObjectKey(.node, name: name)].flatMap { isOutOfService($0) ? $0 : nil }
  }

  // MARK: - Planning

  public func reconcile(
    _ key: WorkKey, in view: ClusterView, context: inout PlanContext
  ) -> ReconcilePlan {
    if key == .everything { return planTerminatedPodDeletion(view) }
    guard case .key(let key) = key, let pod = view[key], let info = pod.pod,
      pod.objectKey?.kind == .pod
    else { return .nothing }
    if info.node.isEmpty {
      return pod.meta.isBeingDeleted ? Self.planForceDeletion(pod, []) : .nothing
    }
    if let node = Self.outOfServiceNode(of: pod, in: view) {
      return Self.planForceDeletion(pod, [.unchanged(node)])
    }
    guard Self.isNodeMissing(info.node, in: view) else {
      return Self.isDisruptionTarget(pod)
        ? ReconcilePlan([Self.setDisruptionTargetStep(pod, false, context.now, [])]) : .nothing
    }
    return planOrphanDeletion(pod, on: info.node, in: view, now: context.now)
  }

  /// Force-deletes the pod once its node has been missing for the grace period. The start time is
  /// stored in the pod's DisruptionTarget condition, so that it survives a leader change.
  private func planOrphanDeletion(
    _ pod: StoredObject, on node: String, in view: ClusterView, now: WallTime
  ) -> ReconcilePlan {
    let guards: [StepPrecondition] = [
      .absent(.object(ObjectKey(.node, name: node))),
      view[.actualNode(node)].map(StepPrecondition.unchanged) ?? .absent(.actualNode(node)),
    ]
    guard let since = Self.disruptionTargetCondition(pod)?.lastTransitionTime else {
      return ReconcilePlan([Self.setDisruptionTargetStep(pod, true, now, guards)])
    }
    let (age, overflow) = now.milliseconds.subtractingReportingOverflow(since.milliseconds)
    let waited = overflow || age < 0 ? .zero : Duration.milliseconds(age)
    guard waited >= Self.nodeGrace else {
      return ReconcilePlan(requeueAfter: Self.nodeGrace - waited)
    }
    return Self.planForceDeletion(pod, guards)
  }

  /// Force-deletes a pod. If finalizers retain it, it is marked as failed, because their owners,
  /// such as a Job, wait for a terminal phase that no node will report.
  private static func planForceDeletion(_ pod: StoredObject, _ guards: [StepPrecondition])
    -> ReconcilePlan
  {
    guard pod.meta.isBeingDeleted, !pod.meta.finalizers.isEmpty else {
      return ReconcilePlan([forceDeleteStep(pod, guards)])
    }
    guard pod.pod?.isTerminal == false else { return .nothing }
    var failed = CoreV1.Pod(pod)
    failed.status.phase = "Failed"
    return .singleWrite(.updateStatus(from: pod, to: failed.json), guards: guards)
  }

  private static func forceDeleteStep(_ pod: StoredObject, _ guards: [StepPrecondition] = [])
    -> WriteStep
  {
    WriteStep([.delete(pod, DeleteOptions(gracePeriodSeconds: 0))], guards: guards)
  }

  // MARK: - DisruptionTarget condition

  private static let markType = "DisruptionTarget"
  private static let markReason = "DeletionByPodGC"

  private static func disruptionTargetCondition(_ pod: StoredObject) -> Condition? {
    CoreV1.Pod(pod).status.conditions.first {
      $0.type == markType && $0.reason == markReason && $0.status == "True"
    }
  }

  private static func isDisruptionTarget(_ pod: StoredObject) -> Bool {
    disruptionTargetCondition(pod) != nil
  }

  private static func setDisruptionTargetStep(
    _ pod: StoredObject, _ isMarked: Bool, _ now: WallTime, _ guards: [StepPrecondition]
  ) -> WriteStep {
    var changed = CoreV1.Pod(pod)
    changed.status.conditions.remove(markType)
    if isMarked {
      changed.status.conditions.set(
        Condition(markType, "True", markReason, "PodGC: node no longer exists"), at: now)
    }
    return WriteStep([.updateStatus(from: pod, to: changed.json)], guards: guards)
  }

  // MARK: - Terminated pods

  private func planTerminatedPodDeletion(_ view: ClusterView) -> ReconcilePlan {
    let pods = view.objects(.pod)
    guard pods.count > terminatedPodsMax else { return .nothing }
    let terminated = pods.filter { $0.pod?.isTerminal == true && !$0.meta.isBeingDeleted }
    let surplus = terminated.count - terminatedPodsMax
    guard surplus > 0 else { return .nothing }
    let never = WallTime(milliseconds: .min)
    let oldest = terminated.enumerated().sorted {
      ($0.element.meta.creationTime ?? never, $0.offset) < (
        $1.element.meta.creationTime ?? never, $1.offset
      )
    }
    let steps = oldest.prefix(min(surplus, Self.removalsMax)).map {
      Self.forceDeleteStep($0.element)
    }
    return ReconcilePlan(
      steps, order: .independent, requeueAfter: surplus > steps.count ? .zero : nil)
  }
}
