import Base
import ClusterCore
import CommandKit
import EtcdAPI
import EventLoop
import Linux
import NodeAgent
import NodeAgentCore
import StoreClient

/// Keeps one host in sync with its cluster. It watches the hosts and the CAs in the store, and
/// reconciles the host's files and processes with them.
///
///     watch of /cluster/ --> servers.json, authorities.json --\
///     clock ---------------------------------------------------+--> certificates, command lines
///
/// Certificates and command lines depend only on these files, so they do not need the store.
actor HostAgent: LoopActor {
  nonisolated let loop: EventLoop
  private let directory: ClusterDirectory
  private let logger: Logger
  private let updatePeers: VirtualIPElector.PeerUpdate?
  /// The wall clock period during which the certificates do not need to be checked.
  private var certificateIdlePeriod: Range<WallTime>?
  private var isStoppingHost = false
  private var latestRecords: ClusterRecords?
  private var rotationHosts = CARotationPlan.HostRotationProgress()
  /// The time before which the cluster settings are not tried again.
  private var nextSettingsAttempt = Machine.now()
  private var lastErrors: [Job: String] = [:]
  private var addOnFailover = AddOnFailoverDecider()
  /// The jobs that were triggered since they last started.
  private var triggeredJobs: Set<Job> = []
  private var sleepers: [Job: (continuation: CheckedContinuation<Void, Never>, timer: LoopTimer?)] =
    [:]

  /// The concurrent jobs. Each raw value completes the log message "failed to ...".
  private enum Job: String, CaseIterable {
    case storeWatch = "watch the store"
    case joinTokens = "watch the join tokens"
    case apiAddress = "follow the API virtual IP to a restored control plane"
    case nodeLabel = "add the control-plane label to this host's Node"
    case certificates = "renew certificates"
    case processes = "restart processes with the current store and API server addresses"
    case settings = "apply the cluster settings or report their status"
    case removal = "check whether this host was removed"
    case restoreNotice = "notify the servers that a restore has replaced"
    case servingCheck = "record that the cluster is serving"
    case standbyMonitor = "check whether the monitor needs a standby"

    /// Whether a persistent failure is reported as a problem. The other jobs also fail while
    /// another host is down, which is reported separately.
    var isReported: Bool { [.certificates, .processes, .nodeLabel].contains(self) }
  }

  /// The interval between checks of the wall clock. Timers ignore system suspension and clock
  /// adjustments.
  private static let pollInterval = Duration.seconds(10)
  /// The longest time between certificate checks, because a file may have been removed.
  private static let idlePeriodMax = Duration.seconds(3600)
  private static let retryDelay = Duration.seconds(2)
  /// A job that has failed for this long is reported as a problem.
  private static let failureDurationMin = Duration.seconds(60)

  init(
    directory: ClusterDirectory, loop: EventLoop, logger: Logger,
    updatePeers: VirtualIPElector.PeerUpdate?
  ) {
    self.directory = directory
    self.loop = loop
    self.logger = logger
    self.updatePeers = updatePeers
  }

  func run() async {
    await withDiscardingTaskGroup { group in
      for job in Job.allCases { group.addTask { await self.runJobRepeatedly(job) } }
    }
  }

  /// Runs a job after each delay or trigger. A persistent failure is logged once.
  private func runJobRepeatedly(_ job: Job) async {
    var failingSince: Instant?
    while true {
      let isTriggered = triggeredJobs.remove(job) != nil || lastErrors[job] != nil
      var delay: Duration?
      do {
        delay = try await runJobOnce(job, isTriggered: isTriggered)
        (lastErrors[job], failingSince) = (nil, nil)
        ProcessProblemsFile.set([], of: job.rawValue)
      } catch {
        let reason = error.messageWithoutAdvice
        if lastErrors.updateValue(reason, forKey: job) != reason {
          logger.warn("failed to \(job.rawValue)", ["error": reason])
        }
        let since = failingSince ?? loop.now
        if job.isReported, loop.now - since >= Self.failureDurationMin {
          let advice = (error as? CommandError)?.advice ?? ""
          let problem = OperationalProblem(
            .other, "cannot \(job.rawValue): \(reason)",
            fix: advice.isEmpty
              ? "see \(directory.logFile(of: HostMembership.hostAgentName))" : advice)
          ProcessProblemsFile.set([problem], of: job.rawValue)
        }
        (delay, failingSince) = (Self.retryDelay, since)
      }
      if !triggeredJobs.contains(job) { await sleep(job, for: delay) }
    }
  }

  /// Returns the delay before the job is repeated, or nil to wait for a trigger.
  private func runJobOnce(_ job: Job, isTriggered: Bool) async throws -> Duration? {
    switch job {
    case .storeWatch:
      try await watchStore()
      return .zero
    case .joinTokens: return try await watchJoinTokens()
    case .apiAddress:
      return try await ServerReconnection(directory: directory, loop: loop)
        .reconnectThroughAPIAddress(
          logger: logger)
    case .nodeLabel: return try await ControlPlaneLabel(loop: loop).ensureLabel(in: directory)
    case .certificates: return try await renewCertificates(isTriggered: isTriggered)
    case .settings: return try await applySettings()
    case .removal: return try await stopHostIfRemoved()
    case .restoreNotice:
      return try await RestoreNotifier(directory: directory, loop: loop).notifyPreRestoreServers()
    case .servingCheck:
      return try await ClusterAvailabilityCheck(directory: directory, loop: loop).checkAndRecord()
    case .standbyMonitor:
      var decision = addOnFailover
      defer { addOnFailover = decision }
      return try await MonitoringFailoverJob(directory: directory, loop: loop, logger: logger)
        .reconcile(
          &decision)
    case .processes:
      let plan = try ClusterPlan.readExisting(in: directory)
      let replacement = ProcessReplacement(plan: plan, directory: directory, loop: loop)
      for name in try await replacement.updateServerLists() {
        logger.info(
          "restarted process with the current store and API server addresses", ["process": name])
      }
      return nil
    }
  }

  private func sleep(_ job: Job, for delay: Duration?) async {
    await withCheckedContinuation { continuation in
      let timer = delay.map {
        loop.schedule(after: $0) { self.assumeIsolated { $0.resumeJob(job) } }
      }
      sleepers[job] = (continuation, timer)
    }
  }

  private func triggerJob(_ job: Job) {
    triggeredJobs.insert(job)
    if let timer = sleepers[job]?.timer { loop.cancel(timer) }
    resumeJob(job)
  }

  private func resumeJob(_ job: Job) {
    sleepers.removeValue(forKey: job)?.continuation.resume()
  }

  // MARK: - The store

  /// Watches the store. Returns when its members have changed, which requires a new client.
  private func watchStore() async throws {
    let plan = try ClusterPlan.readExisting(in: directory)
    let store = HostStore(
      try StoreClientFactory(plan: plan, directory: directory, loop: loop).client())
    do { try await watchStore(store.client, from: try await store.records(), plan) } catch {
      await store.client.close()
      throw error
    }
    await store.client.close()
  }

  private func watchStore(_ client: StoreClient, from first: ClusterRecords, _ plan: ClusterPlan)
    async throws
  {
    var records = first
    var saved = SavedState()
    try await apply(records, from: HostStore(client), of: plan, &saved)
    if let identity = try ProcessIdentity.current() {
      try Files.update(directory.hostAgentSession, to: identity.line)
    }
    var request = WatchCreateRequest(
      prefix: ClusterRecords.prefix, startRevision: records.revision + 1)
    // Progress notifications let the watch resume after a compaction.
    request.progressNotify = true
    var batches = client.watch(request).makeAsyncIterator()
    while try ClusterPlan.readExisting(in: directory).endpoints == plan.endpoints,
      let batch = try await batches.next(isolation: self)
    {
      records.apply(batch.events)
      try await apply(records, from: HostStore(client), of: plan, &saved)
    }
  }

  /// Keeps `JoinTokenExpiryFile` up to date on a control plane host.
  private func watchJoinTokens() async throws -> Duration? {
    let plan = try ClusterPlan.readExisting(in: directory)
    guard plan.roles.contains(.controlPlane) else { return nil }
    let store = HostStore(
      try StoreClientFactory(plan: plan, directory: directory, loop: loop).client())
    do {
      let prefix = Bytes(HostStore.tokensPrefix)
      let revision = try await store.client.range(RangeRequest(prefix: prefix)).header?.revision
      var request = WatchCreateRequest(prefix: prefix, startRevision: (revision ?? 0) + 1)
      request.progressNotify = true
      var batches = store.client.watch(request).makeAsyncIterator()
      try await JoinTokenExpiryFile(directory).update(from: store)
      while try ClusterPlan.readExisting(in: directory).endpoints == plan.endpoints,
        let batch = try await batches.next(isolation: self)
      {
        if !batch.events.isEmpty { try await JoinTokenExpiryFile(directory).update(from: store) }
      }
    } catch {
      await store.client.close()
      throw error
    }
    await store.client.close()
    return .zero
  }

  /// The servers and CAs that were written to the host's files since the store watch began.
  private struct SavedState {
    var servers: HostList?
    var authorities: SharedCAs?
  }

  /// Performs the steps of `HostAgentPlan`.
  private func apply(
    _ records: ClusterRecords, from store: HostStore, of plan: ClusterPlan,
    _ saved: inout SavedState
  ) async throws {
    let membership = try plan.requireMembership()
    var observed = HostAgentPlan(
      host: membership.host, servers: membership.servers,
      history: try HostMembershipHistory(in: directory),
      records: records.hosts)
    observed.hasNewCAs = records.authorities != saved.authorities
    observed.savedServers = saved.servers
    let localCAs = try SharedCAs.load(in: directory)
    if let localCAs, let stored = records.authorities {
      observed.hasNewerLocalCAs = localCAs.generation > stored.generation
    }
    for step in observed.steps {
      switch step {
      case .saveHistory(let history): try save(history, of: plan)
      case .register(let step):
        do {
          let registration = HostRegistration(plan: plan, directory: directory, loop: loop)
          let change = try await registration.perform(step, records, store)
          logger.warn(change)
        } catch let rejected as HostRegistration.HostRejectedError {
          try stopHost(because: rejected.message)
        }
      case .saveCAs:
        try records.authorities?.save(in: directory)
        saved.authorities = records.authorities
        triggerJob(.certificates)
      case .uploadCAs: if let localCAs { try await store.uploadCAsIfNewer(localCAs) }
      case .saveServers(let servers):
        try save(servers, localHost: membership.host)
        saved.servers = servers
      case .publishRecords: try notifyJobsOfRecords(records, of: plan)
      case .repeatRemoval(let writes):
        do {
          _ = try await store.commit(writes.flatMap(\.operations), ifUnchangedSince: records)
        } catch {
          // The local host history still enforces the removal. The write is retried after the next
          // change or reconnection.
          logger.warn(
            "failed to save the list of removed hosts in the store; will retry",
            ["error": "\(error)"])
        }
      }
    }
  }

  private func save(_ history: HostMembershipHistory, of plan: ClusterPlan) throws {
    do {
      try history.save(in: directory)
      try HostDenyLists(plan: plan, directory: directory).write()
    } catch let failure as CommandError {
      logger.warn(
        "failed to save the cluster's host list and the revoked certificates",
        ["error": failure.message])
    }
  }

  private func save(_ servers: HostList, localHost: Host) throws {
    try HostMembership.saveServers(servers, in: directory)
    updatePeers?(servers.hosts(with: .controlPlane, excluding: localHost.name).map(\.address))
    triggerJob(.processes)
    // The certificate job also rewrites the kubeconfig, which lists the API servers.
    triggerJob(.certificates)
  }

  private func notifyJobsOfRecords(_ records: ClusterRecords, of plan: ClusterPlan) throws {
    latestRecords = records
    triggerJob(.settings)
    guard plan.roles.contains(.controlPlane) else { return }
    let hosts = try records.hostsReportingCARotation(of: plan, in: directory)
    if hosts.pending.isEmpty != rotationHosts.pending.isEmpty { triggerJob(.certificates) }
    rotationHosts = hosts
  }

  private func applySettings() async throws -> Duration? {
    guard let latestRecords else { return nil }
    // Delay retries. Saving this host's report triggers this job, so a failed attempt would
    // otherwise repeat immediately.
    if Machine.now() < nextSettingsAttempt { return nextSettingsAttempt - Machine.now() }
    let update = try HostSettingsUpdate(directory: directory, loop: loop, logger: logger)
    if try await update.run(latestRecords) == .waiting {
      nextSettingsAttempt = Machine.now() + .seconds(5)
    }
    // Keep polling, because a user may remove a local override at any time.
    return Self.pollInterval
  }

  /// Stops this host if it was removed. It polls, because a host that was unreachable during its
  /// removal can no longer watch the store.
  private func stopHostIfRemoved() async throws -> Duration {
    let plan = try ClusterPlan.readExisting(in: directory)
    if try await HostRegistration(plan: plan, directory: directory, loop: loop).isRemoved() {
      try stopHost(because: "this host was removed from its cluster")
      try HostShutdown(directory: directory, logger: logger)
        .recordRemoval(of: try plan.requireMembership().host)
    }
    return Self.pollInterval
  }

  private func stopHost(because reason: String) throws {
    guard !isStoppingHost else { return }
    try HostShutdown(directory: directory, logger: logger).start(because: reason)
    isStoppingHost = true
  }

  // MARK: - Certificates

  private func renewCertificates(isTriggered: Bool) async throws -> Duration {
    let now = Machine.wallTime()
    var idlePeriod = certificateIdlePeriod ?? now..<now
    if isTriggered || !idlePeriod.contains(now) {
      let latest = WallTime(milliseconds: now.milliseconds + Self.idlePeriodMax.milliseconds)
      idlePeriod = now..<max(now, min(try await syncCertificates(at: now), latest))
      certificateIdlePeriod = idlePeriod
    }
    return min(
      Self.pollInterval,
      .milliseconds(max(100, idlePeriod.upperBound.milliseconds - now.milliseconds)))
  }

  /// Renews certificates and advances CA rotations. Returns the time at which more work is due.
  private func syncCertificates(at now: WallTime) async throws -> WallTime {
    let plan = try ClusterPlan.readExisting(in: directory)
    let sync = HostCertificateSync(plan: plan, directory: directory, loop: loop)
    let outcome = try await sync.run()
    if outcome.issuedCount > 0 {
      logger.info("certificates renewed", ["count": outcome.issuedCount])
    }
    triggerJob(.settings)
    guard plan.roles.contains(.controlPlane) else { return outcome.nextDue }
    let nextStep = try sync.nextRotationTime(hosts: rotationHosts)
    guard nextStep <= Machine.wallTime() else { return min(outcome.nextDue, nextStep) }
    for (domain, step) in try await sync.rotateCAs([]).steps {
      logger.info(step.resultDescription, ["ca": domain.caName])
    }
    return now
  }
}
