import Base
import JSON
import Objects

/// A pod's status with its node's report merged in, as the kubelet's status manager does it.
/// Conditions are merged by type, and only those that the node owns.
struct PodStatusMerge {
  let pod: StoredObject
  let report: StoredObject
  /// Whether the node's heartbeat has expired, so that its last report no longer proves that the
  /// pod is ready.
  let isNodeUnresponsive: Bool
  let now: WallTime

  /// The only conditions that the node owns.
  static let nodeConditions =
    [
      "PodReadyToStartContainers", "Initialized", "Ready", "ContainersReady", "DisruptionTarget",
      "AllContainersRestarting", DockerCompatibility.hostPortsCondition,
    ] + transientConditions

  /// The pod conditions that are removed when the node no longer reports them.
  private static let transientConditions = ["PodResizePending", "PodResizeInProgress"]

  /// The merged status, or nil if the report must be ignored because the pod is in a terminal
  /// phase.
  var result: CoreV1.PodStatus? {
    let reported = CoreV1.Pod(report).status
    guard let info = pod.pod, !reported.isEmpty else { return nil }
    if info.isTerminal, report.pod?.phase != info.phase { return nil }
    var status = CoreV1.Pod(pod).status
    status.phase = (report.pod?.phase ?? .pending).rawValue
    for name in [
      "hostIP", "hostIPs", "podIP", "podIPs", "initContainerStatuses", "containerStatuses",
      "ephemeralContainerStatuses",
    ] {
      if let value = reported.json[name], !value.isNull { status.json[name] = value }
    }
    // If the report lacks these, earlier values would no longer be true.
    (status.allocatedResources, status.resources) = (
      reported.allocatedResources, reported.resources
    )
    // The first start time is retained, because a node does not persist it for a pod that has not
    // started.
    if status.startTime == nil { status.startTime = reported.startTime }
    if reported.hostIPs.isEmpty, !reported.hostIP.isEmpty {
      status.hostIPs = [.init { $0.ip = reported.hostIP }]
    }
    if reported.podIPs.isEmpty, !reported.podIP.isEmpty {
      status.podIPs = [.init { $0.ip = reported.podIP }]
    }
    // Another component may have recorded why the pod terminated.
    if !info.isTerminal || !reported.reason.isEmpty { status.reason = reported.reason }
    if !info.isTerminal || !reported.message.isEmpty { status.message = reported.message }
    status.conditions = mergingConditions(reported, into: status.conditions)
    return status
  }

  private func mergingConditions(_ report: CoreV1.PodStatus, into current: [Condition])
    -> [Condition]
  {
    var conditions = current
    var types = current.map(\.type)
    let reported = report.conditions
    let reportedTypes = reported.map(\.type)
    for type in Self.nodeConditions {
      let index = types.firstIndex(of: type)
      guard let reportedIndex = reportedTypes.firstIndex(of: type) else {
        if index != nil, Self.transientConditions.contains(type) {
          conditions.remove(type)
          types.removeAll { $0 == type }
        }
        continue
      }
      var desired = reported[reportedIndex]
      let existing = index.map { conditions[$0] }
      desired.observedGeneration = existing?.observedGeneration ?? 0
      if type == "Ready" { applyReadinessGates(to: &desired, in: conditions) }
      let isReadiness = type == "Ready" || type == "ContainersReady"
      if isNodeUnresponsive, isReadiness, desired.status == "True" { continue }
      desired.lastTransitionTime = transitionTime(
        from: existing, to: desired, isReadiness: isReadiness)
      if let index {
        if !desired.isEquivalent(to: existing) { conditions[index] = desired }
      } else {
        conditions.append(desired)
        types.append(type)
      }
    }
    return conditions
  }

  /// Returns a condition's `lastTransitionTime`. A change uses the reported time if that is newer.
  private func transitionTime(from existing: Condition?, to desired: Condition, isReadiness: Bool)
    -> WallTime
  {
    let last = existing?.lastTransitionTime
    if let last, existing?.status == desired.status { return last }
    // A node reports when containers started and ended, but not when a probe's result changed.
    if isReadiness, existing != nil { return now }
    // A new pod has been unready since its start time. StatefulSets use this to detect that it was
    // never ready.
    let wasNeverReady = isReadiness && desired.status == "False" && report.pod?.isTerminal != true
    let reported =
      wasNeverReady
      ? CoreV1.Pod(report).status.startTime ?? pod.meta.creationTime : desired.lastTransitionTime
    guard let reported, reported > last ?? WallTime(milliseconds: .min) else { return now }
    return reported
  }

  /// A pod is ready only if the conditions of all its readiness gates are True (kubelet
  /// status.GenerateReadyCondition).
  private func applyReadinessGates(to ready: inout Condition, in conditions: [Condition]) {
    guard ready.status == "True" else { return }
    var unmet: [String] = []
    for type in CoreV1.Pod(pod).spec.readinessGates.map(\.conditionType) {
      guard let status = conditions[type]?.status else {
        unmet.append("corresponding condition of pod readiness gate \"\(type)\" does not exist.")
        continue
      }
      if status != "True" {
        unmet.append("the status of pod readiness gate \"\(type)\" is not \"True\", but \(status)")
      }
    }
    guard !unmet.isEmpty else { return }
    (ready.status, ready.reason) = ("False", "ReadinessGatesNotReady")
    (ready.message, ready.lastTransitionTime) = (unmet.joined(separator: ", "), nil)
  }
}
