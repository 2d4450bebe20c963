import Base
import JSON
import NodeAgentCore
import Objects

/// Checks a node's guarantees for one pod. Each method returns a description of the violation, or
/// nil.
struct PodLifecycleChecker {
  let script: PodScript
  /// Whether containers may exit by themselves or through a power loss.
  var mayLoseContainers: Bool
  /// Whether a supervisor is killed, so that an exit may go unobserved and count as a failure.
  var mayLoseExits = false

  private var uid: String { PodScript.uid }
  private var mayEnd: Bool {
    script.restartPolicy != "Always" && (mayLoseContainers || mayLoseExits)
  }

  /// Checks the invariants that must hold after every event.
  func findViolation(_ node: HollowNode, editCounts: PodScript.EditCounts) -> String? {
    if let duplicate = node.runtime.duplicateStarts.first {
      return "attempt \(duplicate.attempt) of \(duplicate.container) began twice"
    }
    let running = node.runtime.running.map(\.container)
    if running.isEmpty { return nil }
    guard let desiredState = node.desiredState(uid) else {
      return "\(running) run and are forgotten"
    }
    let parts = node.host.podResources[uid]
    for name in running where !script.isProcess {
      guard parts?.address != nil, parts?.volumes != nil,
        parts?.sandbox?.id == desiredState[name]?.spec.oci?.sandboxID
      else { return "\(name) runs without its sandbox, its network or its volumes" }
    }
    for name in script.mainContainers where running.contains(name) {
      let starts = node.runtime.startedAttempts(of: name, in: uid).count
      let mayRestart = mayLoseContainers && script.restartPolicy != "Never"
      if starts > 1 + (editCounts[.changeImage] ?? 0), !mayRestart {
        return "\(name) did not stay up"
      }
      for (earlier, isSidecar) in script.initContainers where !isSidecar {
        guard case .exited(let exit)? = node.runtime.observedState(of: uid)?[earlier]?.state,
          !exit.isFailure, desiredState[earlier]?.spec.oci?.sandboxID == parts?.sandbox?.id
        else { return "\(name) runs before \(earlier) has done its work in this sandbox" }
      }
    }
    return nil
  }

  /// Compares a converged pod with the user's edits.
  func convergenceViolation(
    _ node: HollowNode, status: CoreV1.PodStatus?, from editCounts: PodScript.EditCounts
  ) -> String? {
    guard let status else { return "nothing is reported" }
    if mayEnd, Self.isTerminal(status) { return checkTerminated(node, status: status) }
    guard status.phase == "Running" else { return "the status is \(status.value.text())" }
    let running = node.runtime.running.map(\.container)
    for (index, name) in script.mainContainers.enumerated() {
      let containerStatus = status.containerStatuses.dropFirst(index).first ?? .empty
      if mayEnd, containerStatus.state.terminated != nil, !running.contains(name) {
        continue
      }
      let isAsEdited =
        containerStatus.image == PodScript.imageName(editCounts)
        && containerStatus.resources?.limits.json["memory"]?.string
          == PodScript.memoryQuantity(editCounts)
      guard running.contains(name), containerStatus.ready, script.isProcess || isAsEdited else {
        return "\(name) is \(containerStatus.value.text())"
      }
    }
    if script.isProcess { return nil }
    let parts = node.host.podResources[uid]
    guard status.podIP == parts?.address ?? "" else { return "another address is reported" }
    guard case .files(let files)? = parts?.volumes?.volumes.first?.backing,
      files["a"]?.bytes.text == PodScript.configMapText(editCounts)
    else { return "the volume lacks the ConfigMap's last text" }
    return nil
  }

  /// Checks that the pod has terminated, reports a terminal phase, and has released its sandbox.
  func checkTerminated(_ node: HollowNode, status: CoreV1.PodStatus?) -> String? {
    guard let status, Self.isTerminal(status) else {
      return "no end: \(status?.value.text() ?? "")"
    }
    return checkNoLeaks(node)
  }

  /// Checks after every event that a disrupted node terminates the pod in the right order.
  func checkDisruptionOrder(
    _ node: HollowNode, status: CoreV1.PodStatus?, editCounts: PodScript.EditCounts
  ) -> String? {
    if node.shutdownProgress == .reported,
      !node.runtime.running.isEmpty || status.map(Self.isTerminal) != true,
      node.desiredState(uid) != nil
    {
      return "the shutdown counts as reported before the pod's end is"
    }
    // Skip the check after an image change, which also stops a container without waiting for the
    // pod to leave its Services.
    guard let desiredState = node.desiredState(uid),
      desiredState.failure?.terminationSettings?.drains == true,
      editCounts[.changeImage] == nil, Self.isConditionTrue("Ready", status)
    else { return nil }
    let stopped = node.runtime.running.map(\.container).filter(script.mainContainers.contains)
      .first { desiredState[$0]?.stop != nil }
    return stopped.map { "\($0) is stopped while its pod is reported as ready" }
  }

  /// Checks that the control plane was notified of the pod's upcoming termination.
  func checkDisruptionAnnounced(status: CoreV1.PodStatus?) -> String? {
    let isAnnounced =
      Self.isConditionTrue("DisruptionTarget", status) || status.map(Self.isTerminal) == true
    return isAnnounced ? nil : "no end is announced: \(status?.value.text() ?? "")"
  }

  func checkDisruptionReason(
    _ node: HollowNode, status: CoreV1.PodStatus?, after disruption: NodeDisruption
  ) -> String? {
    if let problem = checkTerminated(node, status: status) { return problem }
    if disruption == .shutdown, node.shutdownProgress != .reported { return "the shutdown goes on" }
    guard let status, !status.reason.isEmpty else { return mayEnd ? nil : "the end has no reason" }
    let isMarked =
      Self.isConditionTrue("DisruptionTarget", status) || status.containerStatuses.isEmpty
    return disruption.reasons.contains(status.reason) && isMarked
      ? nil : "it ended as \(GoStringFormatting.quoted(status.reason))"
  }

  /// Checks that nothing remains of a pod whose key was deleted.
  func checkCleanedUp(_ node: HollowNode, status: CoreV1.PodStatus?, watches: Int) -> String? {
    if status != nil { return "its report is left" }
    if !node.podUIDs.isEmpty { return "its folder is left" }
    return watches == 1 ? checkNoLeaks(node) : "\(watches) watches are left"
  }

  private func checkNoLeaks(_ node: HollowNode) -> String? {
    if node.runtime.isSupervised(uid) { return "its supervisor is left" }
    if let name = node.runtime.containersNeedingCleanup(in: uid).first {
      return "container \(name) is left"
    }
    return node.host.podResources[uid].map { "\($0) is left" }
  }

  private static func isConditionTrue(_ condition: String, _ status: CoreV1.PodStatus?) -> Bool {
    status?.conditions.isTrue(condition) == true
  }

  private static func isTerminal(_ status: CoreV1.PodStatus) -> Bool {
    status.phase == "Succeeded" || status.phase == "Failed"
  }
}
