import Base

/// Ends all pods of a node that is about to go down.
///
///     announced --> not ready, takes no pods --> ordinary pods end --> critical pods end
///               --> stopped --the store has every report--> reported
///
/// A failed pod's state is on disk, so a restarted agent continues from there. A pod that is kept
/// is suspended only in memory, so its containers start again when the request is gone.
extension AgentCore {
  struct ShutdownState {
    let announcement: NodeShutdown
    /// Critical pods wait for the others until this time; nil once they wait no more.
    var criticalDue: Instant?
    var progress: NodeShutdown.Progress?
  }

  /// Applies the active shutdown request. Terminating pods still stop if it is canceled.
  mutating func announce(_ announcement: NodeShutdown?, _ turn: inout Turn) {
    guard announcement != shutdown?.announcement else { return }
    shutdown = announcement.map {
      ShutdownState(announcement: $0, criticalDue: turn.now + $0.ordinaryTimeMax)
    }
    turn.note(shutdown == nil ? "node shutdown canceled" : "shutting down", isWarning: false)
    reportNode(&turn)
    for uid in podUIDs where pods[uid]?.suspension != nil {
      pods[uid]?.suspend(nil, now: turn.now)
      plan(uid, &turn)
    }
  }

  mutating func advanceShutdown(_ turn: inout Turn) {
    guard var state = shutdown else { return }
    if let due = state.criticalDue,
      due <= turn.now || pods.values.allSatisfy({ $0.rank.isCritical || hasStopped($0) })
    {
      state.criticalDue = nil
    }
    for uid in podUIDs {
      guard let pod = pods[uid], pod.desired != nil, !pod.hasLeft, !isExempt(pod),
        !pod.rank.isCritical || state.criticalDue == nil
      else { continue }
      let failure = state.announcement.failure(isCritical: pod.rank.isCritical)
      if state.announcement.keepsPods, pod.canRestart {
        guard pod.suspension == nil else { continue }
        pods[uid]?.suspend(failure.disruption, now: turn.now)
      } else {
        guard failure.disruption?.isStricter(than: pod.disruption) == true else { continue }
        pods[uid]?.evict(failure, now: turn.now)
      }
      plan(uid, &turn)
    }
    let progress = shutdownProgress
    if progress != state.progress {
      turn.effects.append(.markShutdown(state.announcement, progress))
    }
    state.progress = progress
    shutdown = state
  }

  private var shutdownProgress: NodeShutdown.Progress {
    guard pods.values.allSatisfy(hasStopped) else { return .stopping }
    return session.canWrite && reports.isSettled ? .reported : .stopped
  }

  /// Static pods may be the control plane, which `keelson down` stops last.
  private func isExempt(_ pod: AgentPod) -> Bool {
    shutdown?.announcement.keepsPods == true && StaticPod.isStatic(pod.uid)
  }

  private func hasStopped(_ pod: AgentPod) -> Bool {
    guard shutdown?.announcement.keepsPods == true else { return pod.hasLeft }
    return isExempt(pod) || pod.runsNothing && (pod.suspension != nil || !pod.isToRun)
  }
}
