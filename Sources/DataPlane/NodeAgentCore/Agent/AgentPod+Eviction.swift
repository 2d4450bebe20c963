import Base

/// The state of a pod that its node ends for reasons of the node's own.
extension AgentPod {
  /// Nobody waits any longer for a pod that is this far beyond its grace period.
  private static let leavingPatience = Duration.seconds(30)

  /// The terms on which the node ends the pod; nil unless it does.
  var disruption: DisruptionTerms? { (eviction ?? orders?.failure)?.disruption }

  /// Nothing of the pod runs or will, and the host has taken back all of it that it can.
  var hasLeft: Bool {
    guard desired != nil, ordering == nil, !isToRun else { return false }
    let standing = PodStanding(orders: orders, record: record)
    let isStuck = supplies.host.isRemoving && supplies.host.retries.cause != nil
    return (orders?.containers ?? []).allSatisfy(standing.hasEnded)
      && (supplies.host.isBare || isStuck)
  }

  /// Whether no container runs or is about to start.
  var runsNothing: Bool {
    let standing = PodStanding(orders: orders, record: record)
    return ordering == nil && (orders?.containers ?? []).allSatisfy(standing.hasEnded)
  }

  /// Whether the pod's restart policy allows its containers to be stopped and started again.
  var canRestart: Bool {
    pod?.restartPolicy != .never || (ordering ?? orders)?.containers.isEmpty != false
  }

  func isAboutToLeave(now: Instant) -> Bool {
    guard let disruption, let endsSince, !hasLeft else { return false }
    // A pod may have been ending for long when it is told to hurry.
    let since = max(endsSince, evictedAt ?? endsSince)
    return now - since < .seconds(disruption.graceSecondsMax) + Self.leavingPatience
  }

  /// Tells whether an eviction would end the pod, or end it sooner.
  func isEvictable(for shortage: Shortage) -> Bool {
    orders != nil && !hasLeft && shortage.disruption.isStricter(than: disruption)
  }
}
