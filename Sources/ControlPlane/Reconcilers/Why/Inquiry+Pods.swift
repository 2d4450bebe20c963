import Base
import JSON
import Objects
import ReconcilerKit

/// Explains pods that have a node.
extension Inquiry {
  func explain(pod: StoredObject) -> Explanation {
    guard let facts = pod.pod else { return Explanation("\(pod.title) cannot be read") }
    if pod.meta.isBeingDeleted { return explainDeletion(of: pod) }
    if facts.phase == .succeeded { return Explanation("\(pod.title) has succeeded") }
    if facts.phase == .failed { return failure(of: pod).causing("\(pod.title) has failed") }
    if facts.node.isEmpty { return explainWait(of: pod).causing("\(pod.title) is Pending") }
    let state = facts.phase == .pending ? "is Pending" : "is not ready"
    if let trouble = trouble(ofNode: facts.node) {
      return trouble.causing("\(pod.title) \(facts.isReady ? "may have stopped" : state)")
    }
    guard facts.isReady else { return obstacle(to: pod).causing("\(pod.title) \(state)") }
    var well = Explanation("\(pod.title) is ready on node/\(facts.node)")
    if !isPartial { well.table = placement(of: pod).scores }
    return well
  }

  /// Returns whether the pod is ready by a report that can be believed.
  func isServing(_ pod: StoredObject) -> Bool {
    guard let facts = pod.pod, facts.isReady, pod.isActivePod else { return false }
    return view[ObjectKey(.node, name: facts.node)].map { !NodeSession.isKnownSilent($0, in: view) }
      ?? isPartial
  }

  private func failure(of pod: StoredObject) -> Explanation {
    let status = CoreV1.Pod(pod).status
    if let text = [status.message, status.reason].first(where: { !$0.isEmpty }) {
      return Explanation(clause(of: text))
    }
    for container in ContainerReport.all(of: pod) {
      guard let ending = container.ending, !container.hasSucceeded else { continue }
      return Explanation("\(container.title) \(ending)", remedy: container.remedy)
    }
    return Explanation("its node reported a failure without a reason")
  }

  private func obstacle(to pod: StoredObject) -> Explanation {
    let containers = ContainerReport.all(of: pod)
    guard !containers.isEmpty else {
      // The dispatcher has no leader election, so check a reconciler in the same process.
      return absence(of: "node-lifecycle", waitingSince: pod.meta.creationTime)
        ?? Explanation("node/\(pod.pod?.node ?? "") has not reported its status yet")
    }
    if let trouble = containers.lazy.compactMap(\.trouble).first { return trouble }
    guard let behind = containers.first(where: { !$0.isReady && !$0.hasSucceeded }) else {
      let conditions = CoreV1.Pod(pod).status.conditions
      let gates = CoreV1.Pod(pod).spec.readinessGates.map(\.conditionType).filter {
        !conditions.isTrue($0)
      }
      guard gates.isEmpty else {
        return Explanation("its readiness gate \(listed(gates)) is not True")
      }
      return Explanation("its node has not reported it as ready yet")
    }
    guard behind.isRunning else {
      let reasons = ["FailedMount", "FailedCreatePodSandBox", "Failed"]
      var message = behind.waitingMessage ?? warning(about: pod, reasons: reasons)
      if message?.contains(bytes: "is not attached to the node") == true {
        message = warning(about: pod, reasons: ["FailedAttachVolume"]) ?? message
      }
      if message?.contains(bytes: "hostPath type check failed") == true {
        message = pod.claimKeys.compactMap { view[$0].flatMap(volumeProblem) }.first ?? message
      }
      return message.map { Explanation("\(behind.title) cannot be set up", $0) }
        ?? Explanation("\(behind.title) is being created, or its image is being pulled")
    }
    if let message = warning(about: pod, reasons: ["Unhealthy"]) {
      return Explanation("\(behind.title) is failing a probe", message)
    }
    if let (name, seconds) = behind.delayedProbe {
      return Explanation(
        "\(behind.title) is still starting",
        "its \(name) probe waits for initialDelaySeconds (\(seconds))")
    }
    return Explanation(
      "\(behind.title) \(behind.isInit ? "is still running" : "is still starting")")
  }
}
