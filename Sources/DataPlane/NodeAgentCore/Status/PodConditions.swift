import Base

/// The conditions that are a node's to tell, in the kubelet's words (status/generate.go).
struct PodConditions {
  let phase: PodStatus.Phase
  /// Init containers that have not done their work.
  let uninitialized: [String]
  /// The containers that have a say in the pod's readiness: sidecars and the main ones.
  let containers: [PodStatus.ContainerStatus]
  let view: PodPlanner.View

  private var startTime: WallTime? { view.observedState?.firstStart }

  var all: [PodStatus.Condition] {
    // A pod that its node is about to end leaves its Services by not being ready.
    let isStopping = disruption != nil || view.suspension != nil
    let unready = containers.filter { !$0.isReady || isStopping }.map(\.name)
    let isReady = unready.isEmpty
    var (reason, message) = ("", "")
    switch phase {
    case .succeeded: reason = "PodCompleted"
    case .failed: reason = "PodFailed"
    case .pending, .running:
      if isReady { break }
      reason = "ContainersNotReady"
      message = "containers with unready status: [\(unready.joined(separator: " "))]"
    }
    let since = lastChange ?? startTime
    var initialized = PodStatus.Condition(
      type: "Initialized", isTrue: uninitialized.isEmpty, reason: "", since: startTime)
    if !initialized.isTrue {
      initialized.reason = "ContainersNotInitialized"
      initialized.message =
        "containers with incomplete status: [\(uninitialized.joined(separator: " "))]"
    }
    // Processes of the host have no sandbox: for them it lasts from the first one to the last.
    let hasSandbox = startTime != nil || view.desiredState?.sandbox != nil
    let isTerminal = phase == .succeeded || phase == .failed
    let readyToStart = PodStatus.Condition(
      type: "PodReadyToStartContainers", isTrue: hasSandbox && !isTerminal, reason: "",
      since: isTerminal ? since : startTime)
    return [readyToStart, initialized]
      + ["Ready", "ContainersReady"].map {
        PodStatus.Condition(
          type: $0, isTrue: isReady, reason: reason, message: message, since: since)
      } + resizeConditions + (disruption.map { [$0] } ?? [])
  }

  private var disruption: PodStatus.Condition? {
    guard let failure = view.desiredState?.failure, failure.disruption != nil else { return nil }
    return PodStatus.Condition(
      type: "DisruptionTarget", isTrue: true, reason: "TerminationByKubelet",
      message: failure.message)
  }

  /// These stand only while a resize waits or fails.
  private var resizeConditions: [PodStatus.Condition] {
    let failure = view.observedState?.containers.lazy.compactMap(\.resizeFailure).first
    let reasons = [
      ("PodResizePending", view.resizeRejection),
      ("PodResizeInProgress", failure.map { WaitingReason(reason: "Error", message: $0) }),
    ]
    return reasons.compactMap { type, reason in
      reason.map {
        PodStatus.Condition(type: type, isTrue: true, reason: $0.reason, message: $0.message)
      }
    }
  }

  private var lastChange: WallTime? {
    containers.compactMap { container in
      switch container.state {
      case .running(let since): since
      case .waiting: container.lastExit?.finishedAt
      case .terminated(let exit): exit.finishedAt
      case .neverStarted: nil
      }
    }.max()
  }
}
