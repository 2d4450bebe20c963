import Base

/// A change that makes jobs run without waiting for their delay.
public enum HostTrigger: Hashable, Sendable {
  /// The keys under `/cluster/` have changed.
  case records
  /// The saved list of store and control plane hosts has changed.
  case servers
  /// The saved CAs have changed, a rotation may continue, or a certificate may be invalid.
  case authorities
  /// Something has changed that the host reports in the store.
  case report
  /// The process table, the host list or the join tokens have changed.
  case configuration
  case keys
  case backupSettings
}

/// One thing that a long-running process keeps reconciling.
public struct HostJob: Sendable {
  /// Completes the message "failed to ...".
  public let name: String
  /// Sets `HostState.delay` to the time until the next run.
  public let step: HostStep
  var triggers: Set<HostTrigger> = []
  var firstDelay = Duration.zero
  /// The time between a trigger and the run.
  var triggerDelay = Duration.zero
  var retryDelay = Duration.seconds(2)
  /// Whether a persistent failure is a problem in `keelson status`. Other jobs also fail while
  /// another host is down, which is reported separately.
  var isReported = false
  /// How long a failure must last to be reported.
  var reportDelay = Duration.seconds(60)

  /// The state that a job keeps between runs. Losing it only causes repeated work or a delay.
  struct Memory: Sendable {
    /// Whether a trigger or a failure preceded this run.
    var isTriggered = false
    /// The latest records that the host agent has accepted.
    var records: ClusterRecords?
    /// The wall clock period during which the certificates do not need to be checked.
    var certificateIdlePeriod: Range<WallTime>?
    var hadPendingHosts = false
    /// The members whose records the job has read.
    var watchedEndpoints: [String]?
    var labeledNodeRevision: Int64?
    var savedServers: HostList?
    var savedCAs: SharedCAs?
    /// The time before which the cluster settings are not tried again.
    var nextSettingsAttempt: Instant?
    var failover = AddOnFailoverDecider()
    var isStoppingHost = false
    var inventory: (value: HostInventory, time: Instant)?
  }

  init(_ name: String, _ step: HostStep) {
    self.name = name
    self.step = step
  }

  /// Creates a job that repeats at a fixed interval.
  init(_ name: String, every interval: Duration, _ step: HostStep) {
    self.init(name, [step, .runAgain(after: interval)])
  }

  func with(_ change: (inout HostJob) -> Void) -> HostJob {
    var job = self
    change(&job)
    return job
  }
}

extension HostStep {
  static func runAgain(after delay: Duration) -> HostStep { .update { $0.delay = delay } }

  public static func trigger(_ triggers: HostTrigger...) -> HostStep {
    .update { $0.triggers.formUnion(triggers) }
  }
}
