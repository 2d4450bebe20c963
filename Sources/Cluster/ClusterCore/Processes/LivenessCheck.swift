/// The state of a supervised process, as the kernel reports it.
public struct ProcessSample: Hashable, Sendable {
  public var probe: LivenessProbeState
  public var activity: ThreadActivity
  /// The CPU time of all threads since the process started.
  public var cpuTime: Duration

  public enum LivenessProbeState: Hashable, Sendable {
    /// The process does not handle probes.
    case unsupported
    /// The process has handled every probe that it received.
    case idle
    case pending
  }

  public enum ThreadActivity: Hashable, Sendable {
    case sleeping
    /// A thread runs, or waits for a CPU, the disk or a debugger.
    case busy
    /// A signal such as SIGSTOP has stopped the process.
    case stopped
  }

  public init(probe: LivenessProbeState, activity: ThreadActivity, cpuTime: Duration) {
    (self.probe, self.activity, self.cpuTime) = (probe, activity, cpuTime)
  }
}

/// Decides from periodic samples whether one process is hung.
///
/// It counts samples and CPU time instead of reading a clock. Time in which the host was suspended,
/// the supervisor was stopped, or the process waited for a CPU or the disk therefore never counts.
public struct LivenessCheck: Sendable {
  private var hasSentProbe = false
  private var hasResponded = false
  /// The number of samples since the last response in which the process was stopped or sleeping.
  private var (stopped, sleeping) = (0, 0)
  private var cpuTimeAtProbe = Duration.zero

  public enum Failure: String, Hashable, Sendable {
    case stopped = "the process was stopped by a signal"
    case blocked = "the process is blocked"
    case spinning = "the process is using CPU time without responding"
  }

  public static let period = Duration.seconds(10)
  /// The number of failed samples before a restart, as in kubeadm's liveness probes.
  private static let failureThreshold = 8
  /// The failure threshold until the first response. It is higher because a new store member may
  /// wait for its peers.
  private static let startupFailureThreshold = 60
  private static let cpuTimeMax = Duration.seconds(300)
  /// The CPU time limit until the first response. It is higher because a store member may replay a
  /// large log.
  private static let startupCPUTimeMax = Duration.seconds(3600)

  /// Returns a failure if the process is hung. The caller must send a probe after an idle sample.
  mutating func record(_ sample: ProcessSample) -> Failure? {
    switch sample.probe {
    case .idle:
      hasResponded = hasSentProbe
      hasSentProbe = true
      (stopped, sleeping, cpuTimeAtProbe) = (0, 0, sample.cpuTime)
      return nil
    case .unsupported:
      stopped = sample.activity == .stopped ? stopped + 1 : 0
      return stopped >= Self.failureThreshold ? .stopped : nil
    // An earlier supervisor sent this probe.
    case .pending where !hasSentProbe: (hasSentProbe, cpuTimeAtProbe) = (true, sample.cpuTime)
    case .pending: break
    }
    if sample.activity == .stopped { stopped += 1 }
    if sample.activity == .sleeping { sleeping += 1 }
    let (threshold, cpuTimeMax) =
      hasResponded
      ? (Self.failureThreshold, Self.cpuTimeMax)
      : (Self.startupFailureThreshold, Self.startupCPUTimeMax)
    if stopped >= Self.failureThreshold { return .stopped }
    if sleeping >= threshold { return .blocked }
    return sample.cpuTime - cpuTimeAtProbe >= cpuTimeMax ? .spinning : nil
  }
}
