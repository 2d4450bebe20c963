import Base

/// The state of a pod that its node ends for reasons of the node's own.
extension AgentPod {
  /// Nobody waits any longer for a pod that is this far beyond its grace period.
  private static let terminationTimeout = Duration.seconds(30)

  /// The terms on which the node ends the pod; nil unless it does.
  var disruption: DisruptionSettings? { (eviction ?? desiredState?.failure)?.disruption }

  /// Nothing of the pod runs or will, and the host has taken back all of it that it can.
  var isTerminated: Bool {
    guard storedSpec != nil, pendingDesiredState == nil, !shouldRun else { return false }
    let progress = PodProgress(desiredState: desiredState, observedState: observedState)
    let isStuck = prerequisites.host.isRemoving && prerequisites.host.retries.cause != nil
    return (desiredState?.containers ?? []).allSatisfy(progress.hasTerminated)
      && (prerequisites.host.isEmpty || isStuck)
  }

  /// Whether no container runs or is about to start.
  var hasNoRunningContainers: Bool {
    let progress = PodProgress(desiredState: desiredState, observedState: observedState)
    return pendingDesiredState == nil
      && (desiredState?.containers ?? []).allSatisfy(progress.hasTerminated)
  }

  /// Whether the pod's restart policy allows its containers to be stopped and started again.
  var canRestart: Bool {
    pod?.restartPolicy != .never
      || (pendingDesiredState ?? desiredState)?.containers.isEmpty != false
  }

  func isTerminatingSoon(now: Instant) -> Bool {
    guard let disruption, let gracePeriodStart, !isTerminated else { return false }
    // A pod may have been ending for long when it is told to hurry.
    let since = max(gracePeriodStart, evictedAt ?? gracePeriodStart)
    return now - since < .seconds(disruption.graceSecondsMax) + Self.terminationTimeout
  }

  /// Tells whether an eviction would end the pod, or end it sooner.
  func isEvictable(for threshold: MetThreshold) -> Bool {
    desiredState != nil && !isTerminated && threshold.disruption.isStricter(than: disruption)
  }
}
