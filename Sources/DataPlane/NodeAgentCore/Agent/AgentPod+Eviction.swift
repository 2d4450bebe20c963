import Base

/// The state of a pod that the node terminates because of pressure or a shutdown.
extension AgentPod {
  /// How long after its grace period the node still waits for a pod to terminate.
  private static let terminationTimeout = Duration.seconds(30)

  var terminationSettings: EvictionTerminationSettings? {
    (eviction ?? desiredState?.failure)?.terminationSettings
  }

  /// Whether no container runs or will run, and the pod's teardown has finished or keeps failing.
  var isTerminated: Bool {
    let isStuck = prerequisites.host.isRemoving && prerequisites.host.retries.cause != nil
    return storedSpec != nil && !shouldRun && hasNoRunningContainers
      && (prerequisites.host.isEmpty || isStuck)
  }

  /// Whether no container runs or is about to start.
  var hasNoRunningContainers: Bool {
    pendingDesiredState == nil
      && (desiredState?.containers ?? []).allSatisfy(containerPhases.hasTerminated)
  }

  /// Whether the pod's restart policy allows its containers to be stopped and started again.
  var canRestart: Bool {
    pod?.restartPolicy != .never
      || (pendingDesiredState ?? desiredState)?.containers.isEmpty != false
  }

  func isTerminatingSoon(now: Instant) -> Bool {
    guard let terminationSettings, let gracePeriodStart, !isTerminated else { return false }
    // A pod may have been terminating for a long time before an eviction shortens its grace period.
    let since = max(gracePeriodStart, evictedAt ?? gracePeriodStart)
    return now - since < .seconds(terminationSettings.graceSecondsMax) + Self.terminationTimeout
  }

  /// Whether an eviction would terminate the pod, or terminate it sooner.
  func isEvictable(for threshold: MetEvictionThreshold) -> Bool {
    desiredState != nil && !isTerminated
      && threshold.terminationSettings.isStricter(than: terminationSettings)
  }
}
