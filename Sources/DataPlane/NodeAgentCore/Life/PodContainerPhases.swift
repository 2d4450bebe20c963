/// The progress of a pod's containers, derived by comparing their desired and observed states.
struct PodContainerPhases {
  let desiredState: DesiredPodState?
  let observedState: ObservedPodState?

  enum ContainerPhase {
    /// The supervisor has not processed the desired state yet.
    case pending
    case running
    /// The container was stopped before it started, so there is no exit to report.
    case cancelled
    case exited(ContainerExit)
  }

  func phase(of desired: DesiredContainerState) -> ContainerPhase {
    if let observed = observedState?[desired.spec.name] {
      switch observed.state {
      case .running: return .running
      case .exited(let exit) where exit.attempt >= desired.attempt: return .exited(exit)
      case .exited: break
      }
    }
    guard let stop = desired.stop, let observedState, observedState.generation >= stop.generation
    else { return .pending }
    return .cancelled
  }

  func hasTerminated(_ desired: DesiredContainerState) -> Bool {
    switch phase(of: desired) {
    case .pending, .running: false
    case .cancelled, .exited: true
    }
  }

  private func finalExit(of container: String, rules: RestartRules) -> ContainerExit? {
    guard let desired = desiredState?[container], case .exited(let exit) = phase(of: desired) else {
      return nil
    }
    return desired.shouldRestart(after: exit, by: rules) ? nil : exit
  }

  /// Whether a container has a desired state that belongs to the pod's current sandbox.
  func isInCurrentSandbox(_ container: String) -> Bool {
    guard let desired = desiredState?[container] else { return false }
    return desiredState?.sandbox.map { $0.id == desired.spec.oci?.sandboxID } ?? true
  }

  func isInitialized(_ pod: Pod) -> Bool { pod.containers.contains { isInCurrentSandbox($0.name) } }

  /// Whether an init container has succeeded, and need not run again.
  func hasCompleted(_ container: String) -> Bool {
    isInCurrentSandbox(container)
      && finalExit(of: container, rules: RestartRules(policy: .onFailure)) != nil
  }

  /// Whether every container has exited permanently, or an init container has failed permanently.
  func isFinished(_ pod: Pod) -> Bool {
    let allExited = pod.containers.allSatisfy { spec in
      finalExit(of: spec.name, rules: pod.restartRules(of: spec.name)) != nil
    }
    return allExited || hasInitFailed(pod)
  }

  func hasInitFailed(_ pod: Pod) -> Bool {
    pod.initContainers.contains { spec in
      !pod.isSidecar(spec.name)
        && finalExit(of: spec.name, rules: pod.restartRules(of: spec.name))?.isFailure == true
    }
  }

  /// Whether a container has exited with a code that restarts all containers.
  func shouldRestartAll(_ pod: Pod) -> Bool {
    (desiredState?.containers ?? []).contains { desired in
      guard pod.traits[desired.spec.name]?.restartRules.isEmpty == false,
        isInCurrentSandbox(desired.spec.name),
        !desired.isStoppedWithoutFailure, case .exited(let exit) = phase(of: desired)
      else { return false }
      return pod.restartRules(of: desired.spec.name).shouldRestartPod(after: exit)
    }
  }
}
