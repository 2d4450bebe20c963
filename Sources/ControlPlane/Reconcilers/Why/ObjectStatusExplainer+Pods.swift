import Base
import JSON
import Objects
import ReconcilerKit

extension ObjectStatusExplainer {
  func explain(pod: StoredObject) -> StatusExplanation {
    guard let info = pod.pod else { return StatusExplanation("\(pod.title) cannot be read") }
    if pod.meta.isBeingDeleted { return explainDeletion(of: pod) }
    if info.phase == .succeeded { return StatusExplanation("\(pod.title) has succeeded") }
    if info.phase == .failed {
      return explainFailure(of: pod).prependingEffect("\(pod.title) has failed")
    }
    if info.node.isEmpty {
      return explainPending(of: pod).prependingEffect("\(pod.title) is Pending")
    }
    let state = info.phase == .pending ? "is Pending" : "is not ready"
    if let cause = explainProblem(ofNode: info.node) {
      return cause.prependingEffect("\(pod.title) \(info.isReady ? "may have stopped" : state)")
    }
    var explanation =
      info.isReady
      ? StatusExplanation("\(pod.title) is ready on node/\(info.node)")
      : explainReadinessBlocker(to: pod).prependingEffect("\(pod.title) \(state)")
    if info.isReady, !isPartial { explanation.table = schedulingDryRun(of: pod).scores }
    explanation.note = resizeNote(about: pod)
    return explanation
  }

  /// Returns a sentence with the conditions of an incomplete resize; nil if there is none.
  private func resizeNote(about pod: StoredObject) -> String? {
    let conditions = CoreV1.Pod(pod).status.conditions
    let clauses = ["PodResizePending", "PodResizeInProgress"].compactMap { type -> String? in
      guard conditions.isTrue(type), let condition = conditions[type] else { return nil }
      let reason = condition.reason.isEmpty ? "" : " (\(condition.reason))"
      let message = formatAsClause(of: condition.message)
      return type + reason + (message.isEmpty ? "" : ": \(message)")
    }
    guard !clauses.isEmpty else { return nil }
    return "The resize of \(pod.title) is not complete: " + clauses.joined(separator: "; ")
  }

  func isServing(_ pod: StoredObject) -> Bool {
    guard let info = pod.pod, info.isReady, pod.isActivePod else { return false }
    guard let node = view[ObjectKey(.node, name: info.node)] else { return isPartial }
    return !NodeLiveness.isKnownUnresponsive(node, in: view)
  }

  private func explainFailure(of pod: StoredObject) -> StatusExplanation {
    let status = CoreV1.Pod(pod).status
    if let text = [status.message, status.reason].first(where: { !$0.isEmpty }) {
      return StatusExplanation(formatAsClause(of: text))
    }
    for container in ContainerStatusReport.containerReports(of: pod) {
      guard let termination = container.terminationDescription, !container.hasSucceeded else {
        continue
      }
      return StatusExplanation(
        "\(container.title) \(termination)", suggestion: container.suggestion)
    }
    return StatusExplanation("its node reported a failure without a reason")
  }

  private func explainReadinessBlocker(to pod: StoredObject) -> StatusExplanation {
    let containers = ContainerStatusReport.containerReports(of: pod)
    guard !containers.isEmpty else {
      // The dispatcher has no leader election, so check a reconciler in the same process.
      return explainMissingLeader(of: "node-lifecycle", waitingSince: pod.meta.creationTime)
        ?? StatusExplanation("node/\(pod.pod?.node ?? "") has not reported its status yet")
    }
    if let cause = containers.lazy.compactMap(\.problem).first { return cause }
    guard let unready = containers.first(where: { !$0.isReady && !$0.hasSucceeded }) else {
      let conditions = CoreV1.Pod(pod).status.conditions
      let gates = CoreV1.Pod(pod).spec.readinessGates.map(\.conditionType).filter {
        !conditions.isTrue($0)
      }
      guard gates.isEmpty else {
        return StatusExplanation("its readiness gate \(formatList(gates)) is not True")
      }
      return StatusExplanation("its node has not reported it as ready yet")
    }
    guard unready.isRunning else {
      let reasons = ["FailedMount", "FailedCreatePodSandBox", "Failed"]
      // The node only reports that it cannot mount a volume. Events from other components report
      // the cause.
      let attachment = newestEvent(
        about: pod, reasons: ["FailedAttachVolume", "SuccessfulAttachVolume"])
      let volumeCause =
        attachment?.type == "Warning"
        ? attachment.map { formatAsClause(of: $0.message) }
        : pod.claimKeys.compactMap { view[$0].flatMap(latestVolumeProblem) }.first
      let step = newestEvent(about: pod, reasons: reasons)?.reason ?? "FailedMount"
      let message =
        (step == "FailedMount" ? volumeCause : nil) ?? unready.waitingMessage
        ?? newestWarningMessage(about: pod, reasons: reasons)
      return message.map { StatusExplanation("\(unready.title) cannot be set up", $0) }
        ?? StatusExplanation("\(unready.title) is being created, or its image is being pulled")
    }
    if let message = newestWarningMessage(about: pod, reasons: ["Unhealthy"]) {
      return StatusExplanation("\(unready.title) is failing a probe", message)
    }
    if let (name, seconds) = unready.delayedProbe {
      return StatusExplanation(
        "\(unready.title) is still starting",
        "its \(name) probe waits for initialDelaySeconds (\(seconds))")
    }
    return StatusExplanation(
      "\(unready.title) \(unready.isInit ? "is still running" : "is still starting")")
  }
}
