public import Base

extension ObservedPodState {
  /// Rebuilds a lost observed state. Every desired attempt may have started, so each counts as
  /// exited with an unknown status, and the restart policy decides what follows.
  ///
  /// `lastExit` returns a container's last saved exit status. It is used only if the pod has
  /// finished, because it might otherwise belong to an earlier attempt.
  public init(
    rebuiltFrom desiredState: DesiredPodState?, at now: WallTime,
    lastExit: (String) -> ProcessExitStatus?
  ) {
    let containers = (desiredState?.containers ?? []).map { container in
      let end = desiredState?.isReleased == true ? lastExit(container.spec.name) : nil
      let exit = ContainerExit(
        attempt: container.attempt, code: end?.shellCode ?? 137, reason: end?.reason ?? .unknown,
        message: end?.message ?? "the container's state file on the node was damaged",
        startedAt: now, finishedAt: now, ranMilliseconds: 0)
      return ObservedContainerState(name: container.spec.name, state: .exited(exit))
    }
    self.init(
      generation: desiredState?.generation ?? 0, firstStart: desiredState?.admittedAt,
      containers: containers)
  }
}
