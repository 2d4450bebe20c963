import Base

/// A request that the host reclaim what it can of a resource without evicting a pod, and then
/// measure the pods and the node. The result is `AgentCore.Event.usageScanned`.
public struct UsageScanRequest: Hashable, Sendable {
  public let signal: PressureSignal
  /// The container names of each evictable pod, by pod UID.
  public let pods: [String: [String]]
  /// The UIDs of the terminated pods, whose logs may be removed.
  public let terminatedPods: [String]
}

/// Node-pressure eviction, one pod at a time.
///
///     threshold met --> usage scan --still met--> evict one pod --it has terminated--> ...
///
/// Pods are measured only under pressure, so they add no cost on an idle node.
extension AgentCore {
  enum UsageScanState: Equatable {
    case inProgress
    /// The last scan found no pod to evict.
    case paused(until: Instant)
  }

  private static let scanPause = Duration.seconds(10)

  mutating func handleResourceMeasurement(
    _ available: [PressureSignal: AvailableResource], _ context: inout StepContext
  ) {
    updatePressure(available, &context)
    // Before the `start` event, the agent knows no pods. A usage scan would find none to evict, and
    // would only delay the next scan.
    guard initialSync != nil else { return }
    for threshold in pressureTracker.metThresholds
    where !isAwaitingEviction(threshold, now: context.now) {
      let signal = threshold.signal
      if usageScans[signal] == .inProgress { continue }
      if case .paused(let until) = usageScans[signal], context.now < until { continue }
      usageScans[signal] = .inProgress
      let candidates = pods.filter { signal.isUsedByPods && $0.value.isEvictable(for: threshold) }
      let scan = UsageScanRequest(
        signal: signal, pods: candidates.compactMapValues { $0.pod?.containerNames },
        terminatedPods: podUIDs.filter { pods[$0]?.isTerminated == true })
      context.effects.append(.scanUsage(scan))
    }
  }

  mutating func handleUsageScan(
    _ signal: PressureSignal, podUsage: [String: PodResourceUsage],
    available: [PressureSignal: AvailableResource], _ context: inout StepContext
  ) {
    usageScans[signal] = nil
    updatePressure(available, &context)
    guard let threshold = pressureTracker.metThresholds.first(where: { $0.signal == signal }),
      !isAwaitingEviction(threshold, now: context.now)
    else { return }
    let candidates = podUsage.compactMap { uid, usage -> MetEvictionThreshold.EvictionCandidate? in
      guard let pod = pods[uid], pod.isEvictable(for: threshold) else { return nil }
      return MetEvictionThreshold.EvictionCandidate(
        uid: uid, rank: pod.evictionRank, requests: pod.allocated, usage: usage)
    }
    guard let victim = threshold.selectPodToEvict(among: candidates) else {
      usageScans[signal] = .paused(until: context.now + Self.scanPause)
      return
    }
    let failure = threshold.evictionFailure(of: victim)
    context.log("evicting a pod", [["pod", victim.uid], ["cause", failure.message]])
    pods[victim.uid]?.evict(failure, now: context.now)
    planPod(victim.uid, &context)
  }

  private mutating func updatePressure(
    _ available: [PressureSignal: AvailableResource], _ context: inout StepContext
  ) {
    let before = pressureTracker.pressures
    pressureTracker.update(available, now: context.now)
    guard pressureTracker.pressures != before else { return }
    let names = pressureTracker.pressures.map(\.rawValue).sorted().joined(separator: ",")
    context.log("node pressure conditions changed", [["now", names.isEmpty ? "none" : names]])
    queueNodeReport(&context)
  }

  /// Whether to delay eviction because a terminating pod may relieve the pressure. A hard threshold
  /// does not wait for a pod whose grace period is longer than the threshold allows.
  private func isAwaitingEviction(_ threshold: MetEvictionThreshold, now: Instant) -> Bool {
    pods.values.contains { $0.isTerminatingSoon(now: now) && !$0.isEvictable(for: threshold) }
  }
}
