import Base

/// Graceful node shutdown: terminates all pods of the node.
///
///     requested --> not ready, admits no pods --> regular pods stop --> critical pods stop
///               --> stopped --the store has every report--> reported
///
/// Pods are marked as failed on disk, so a restarted agent continues the shutdown. With
/// `preservesPods`, they are suspended only in memory, and restart when the request is removed.
extension AgentCore {
  struct ShutdownState {
    let request: NodeShutdownRequest
    /// The time until which critical pods wait for regular pods to stop; nil after that wait.
    var criticalDue: Instant?
    var progress: NodeShutdownRequest.Progress?
  }

  /// A nil request cancels the shutdown, but pods that are already terminating still stop.
  mutating func handleShutdownRequest(_ request: NodeShutdownRequest?, _ context: inout StepContext)
  {
    guard request != shutdown?.request else { return }
    shutdown = request.map {
      ShutdownState(request: $0, criticalDue: context.now + $0.regularPodsTimeMax)
    }
    context.log(shutdown == nil ? "node shutdown canceled" : "shutting down", isWarning: false)
    queueNodeReport(&context)
    for uid in podUIDs where pods[uid]?.suspension != nil {
      pods[uid]?.updateSuspension(nil, now: context.now)
      planPod(uid, &context)
    }
  }

  mutating func advanceShutdown(_ context: inout StepContext) {
    guard var state = shutdown else { return }
    if let due = state.criticalDue,
      due <= context.now || pods.values.allSatisfy({ $0.evictionRank.isCritical || hasStopped($0) })
    {
      state.criticalDue = nil
    }
    for uid in podUIDs {
      guard let pod = pods[uid], pod.storedSpec != nil, !pod.isTerminated,
        !isExemptFromShutdown(pod), !pod.evictionRank.isCritical || state.criticalDue == nil
      else { continue }
      let failure = state.request.terminationFailure(isCritical: pod.evictionRank.isCritical)
      if state.request.preservesPods, pod.canRestart {
        guard pod.suspension == nil else { continue }
        pods[uid]?.updateSuspension(failure.terminationSettings, now: context.now)
      } else {
        guard failure.terminationSettings?.isStricter(than: pod.terminationSettings) == true else {
          continue
        }
        pods[uid]?.evict(failure, now: context.now)
      }
      planPod(uid, &context)
    }
    let progress = shutdownProgress
    if progress != state.progress {
      context.effects.append(.shutdownProgress(state.request, progress))
    }
    state.progress = progress
    shutdown = state
  }

  private var shutdownProgress: NodeShutdownRequest.Progress {
    guard pods.values.allSatisfy(hasStopped) else { return .stopping }
    return session.canWrite && reports.isSynced ? .reported : .stopped
  }

  /// Static pods may be the control plane, which `keelson down` stops last.
  private func isExemptFromShutdown(_ pod: AgentPod) -> Bool {
    shutdown?.request.preservesPods == true && StaticPod.isStatic(pod.uid)
  }

  private func hasStopped(_ pod: AgentPod) -> Bool {
    guard shutdown?.request.preservesPods == true else { return pod.isTerminated }
    return isExemptFromShutdown(pod)
      || pod.hasNoRunningContainers && (pod.suspension != nil || !pod.shouldRun)
  }
}
