import Base
import ClusterCore
import CommandKit
import EtcdAPI
import EventLoop
import Linux
import NodeAgent
import NodeAgentCore
import StoreClient

/// Keeps one host in step with its cluster. It watches the hosts and the CAs in the store, and
/// makes the host's files and processes agree with them.
///
///     watch of /cluster/ --> servers.json, authorities.json --\
///     clock ---------------------------------------------------+--> certificates, command lines
///
/// The second step goes by the files alone, so it works without the store too.
actor HostAgent: LoopActor {
  nonisolated let loop: EventLoop
  private let folder: ClusterDirectory
  private let logger: Logger
  private let updatePeers: MovingAddress.PeerUpdate?
  /// Within these times of the wall clock the certificates need no look.
  private var certificateRest: Range<WallTime>?
  private var isStoppingHost = false
  private var latestRecords: ClusterRecords?
  private var rotationHosts = RotationPlan.Hosts()
  /// The time before which the cluster settings are not tried again.
  private var nextSettingsAttempt = Machine.now()
  private var lastComplaints: [Job: String] = [:]
  private var standby = StandbyDecision()
  /// These jobs have had news since they last began.
  private var woken: Set<Job> = []
  private var sleepers: [Job: (continuation: CheckedContinuation<Void, Never>, timer: LoopTimer?)] =
    [:]

  /// The concurrent jobs. Each raw value completes the log message "failed to ...".
  private enum Job: String, CaseIterable {
    case following = "watch the store"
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

    /// The others also fail while another host is down, which has its own finding.
    var isReported: Bool { [.certificates, .processes, .nodeLabel].contains(self) }
  }

  /// Timers do not count a suspension and do not follow a clock that is set, so the clock is read
  /// this often.
  private static let glanceInterval = Duration.seconds(10)
  /// Somebody may have removed a file.
  private static let restMax = Duration.seconds(3600)
  private static let retryDelay = Duration.seconds(2)
  /// A job that has failed for this long is reported as a problem.
  private static let failureDurationMin = Duration.seconds(60)

  init(
    folder: ClusterDirectory, loop: EventLoop, logger: Logger,
    updatePeers: MovingAddress.PeerUpdate?
  ) {
    self.folder = folder
    self.loop = loop
    self.logger = logger
    self.updatePeers = updatePeers
  }

  /// Works until the process ends.
  func run() async {
    await withDiscardingTaskGroup { group in
      for job in Job.allCases { group.addTask { await self.keepDoing(job) } }
    }
  }

  /// A failure that lasts is logged once.
  private func keepDoing(_ job: Job) async {
    var failingSince: Instant?
    while true {
      let hasNews = woken.remove(job) != nil || lastComplaints[job] != nil
      var pause: Duration?
      do {
        pause = try await perform(job, hasNews: hasNews)
        (lastComplaints[job], failingSince) = (nil, nil)
        ProcessProblems.set([], of: job.rawValue)
      } catch {
        let reason = (error as? CommandError)?.message ?? "\(error)"
        if lastComplaints.updateValue(reason, forKey: job) != reason {
          logger.warn("failed to \(job.rawValue)", ["error": reason])
        }
        let since = failingSince ?? loop.now
        if job.isReported, loop.now - since >= Self.failureDurationMin {
          let advice = (error as? CommandError)?.advice ?? ""
          let problem = Problem(
            .other, "cannot \(job.rawValue): \(reason)",
            fix: advice.isEmpty ? "see \(folder.log(of: Membership.keeper))" : advice)
          ProcessProblems.set([problem], of: job.rawValue)
        }
        (pause, failingSince) = (Self.retryDelay, since)
      }
      if !woken.contains(job) { await sleep(job, for: pause) }
    }
  }

  /// Returns after how long the job is to be done again; nil waits for news.
  private func perform(_ job: Job, hasNews: Bool) async throws -> Duration? {
    switch job {
    case .following:
      try await follow()
      return .zero
    case .joinTokens: return try await watchJoinTokens()
    case .apiAddress:
      return try await Reconnection(directory: folder, loop: loop).followAPIAddress(logger: logger)
    case .nodeLabel: return try await ControlPlaneLabel(loop: loop).maintain(in: folder)
    case .certificates: return try await renewCertificates(hasNews: hasNews)
    case .settings: return try await applySettings()
    case .removal: return try await checkRemoval()
    case .restoreNotice: return try await RestoreNotice(directory: folder, loop: loop).send()
    case .servingCheck: return try await ServingCheck(directory: folder, loop: loop).record()
    case .standbyMonitor:
      var decision = standby
      defer { standby = decision }
      return try await StandbyMonitor(directory: folder, loop: loop, logger: logger).run(&decision)
    case .processes:
      let plan = try ClusterPlan.existing(in: folder)
      for name in try await ProcessReplacement(plan: plan, folder: folder, loop: loop)
        .followServers()
      {
        logger.info(
          "restarted process with the current store and API server addresses", ["process": name])
      }
      return nil
    }
  }

  private func sleep(_ job: Job, for pause: Duration?) async {
    await withCheckedContinuation { continuation in
      let timer = pause.map { loop.schedule(after: $0) { self.assumeIsolated { $0.resume(job) } } }
      sleepers[job] = (continuation, timer)
    }
  }

  private func wake(_ job: Job) {
    woken.insert(job)
    if let timer = sleepers[job]?.timer { loop.cancel(timer) }
    resume(job)
  }

  private func resume(_ job: Job) {
    sleepers.removeValue(forKey: job)?.continuation.resume()
  }

  // MARK: - The store

  /// Returns when the store's members have changed, which takes a new client.
  private func follow() async throws {
    let plan = try ClusterPlan.existing(in: folder)
    let store = HostStore(try StoreAccess(plan: plan, folder: folder, loop: loop).client())
    do {
      try await follow(store.client, from: try await store.records(), plan)
    } catch {
      await store.client.close()
      throw error
    }
    await store.client.close()
  }

  private func follow(_ client: StoreClient, from first: ClusterRecords, _ plan: ClusterPlan)
    async throws
  {
    var records = first
    var saved = Saved()
    try await apply(records, from: HostStore(client), of: plan, &saved)
    if let own = try ProcessIdentity.current() {
      try Files.update(folder.keeperSession, to: own.line)
    }
    var request = WatchCreateRequest(
      prefix: ClusterRecords.prefix, startRevision: records.revision + 1)
    // A watch that is told where it stands goes on behind a compaction.
    request.progressNotify = true
    var batches = client.watch(request).makeAsyncIterator()
    while try ClusterPlan.existing(in: folder).endpoints == plan.endpoints,
      let batch = try await batches.next(isolation: self)
    {
      records.apply(batch.events)
      try await apply(records, from: HostStore(client), of: plan, &saved)
    }
  }

  /// Keeps `JoinTokenExpiry` up to date on a control plane host.
  private func watchJoinTokens() async throws -> Duration? {
    let plan = try ClusterPlan.existing(in: folder)
    guard plan.roles.contains(.controlPlane) else { return nil }
    let store = HostStore(try StoreAccess(plan: plan, folder: folder, loop: loop).client())
    do {
      let prefix = Bytes(HostStore.tokensPrefix)
      let revision = try await store.client.range(RangeRequest(prefix: prefix)).header?.revision
      var request = WatchCreateRequest(prefix: prefix, startRevision: (revision ?? 0) + 1)
      request.progressNotify = true
      var batches = store.client.watch(request).makeAsyncIterator()
      try await JoinTokenExpiry(folder).update(from: store)
      while try ClusterPlan.existing(in: folder).endpoints == plan.endpoints,
        let batch = try await batches.next(isolation: self)
      {
        if !batch.events.isEmpty { try await JoinTokenExpiry(folder).update(from: store) }
      }
    } catch {
      await store.client.close()
      throw error
    }
    await store.client.close()
    return .zero
  }

  /// What the current watch has written to the host's files.
  private struct Saved {
    var servers: HostList?
    var authorities: SharedAuthorities?
  }

  /// Performs the steps of `HostAgentPlan`.
  private func apply(
    _ records: ClusterRecords, from store: HostStore, of plan: ClusterPlan, _ saved: inout Saved
  ) async throws {
    let membership = try plan.requireMembership()
    var observed = HostAgentPlan(
      host: membership.host, servers: membership.servers, history: try HostHistory(in: folder),
      records: records.hosts)
    observed.hasNewAuthorities = records.authorities != saved.authorities
    observed.savedServers = saved.servers
    let own = try SharedAuthorities.kept(in: folder)
    if let own, let stored = records.authorities {
      observed.hasLaterAuthorities = own.generation > stored.generation
    }
    for step in observed.steps {
      switch step {
      case .saveHistory(let history): try save(history, of: plan)
      case .register(let step):
        do {
          let registration = HostRegistration(plan: plan, folder: folder, loop: loop)
          let change = try await registration.perform(step, records, store)
          logger.warn(change)
        } catch let rejected as HostRegistration.Rejected {
          try stopHost(because: rejected.message)
        }
      case .saveAuthorities:
        try records.authorities?.keep(in: folder)
        saved.authorities = records.authorities
        wake(.certificates)
      case .uploadAuthorities: if let own { try await store.upload(own) }
      case .saveServers(let servers):
        try save(servers, own: membership.host)
        saved.servers = servers
      case .publishRecords: try publish(records, of: plan)
      case .repeatRemoval(let writes):
        do {
          _ = try await store.commit(writes.flatMap(\.operations), ifUnchangedSince: records)
        } catch {
          // The history still applies, and the next change or connection tries again.
          logger.warn(
            "failed to save the list of removed hosts in the store; will retry",
            ["error": "\(error)"])
        }
      }
    }
  }

  private func save(_ history: HostHistory, of plan: ClusterPlan) throws {
    do {
      try history.save(in: folder)
      try HostDenyLists(plan: plan, folder: folder).write()
    } catch let failure as CommandError {
      logger.warn(
        "failed to save the cluster's host list and the revoked certificates",
        ["error": failure.message])
    }
  }

  private func save(_ servers: HostList, own: Host) throws {
    try Membership.keep(servers, in: folder)
    updatePeers?(servers.hosts(with: .controlPlane, beside: own.name).map(\.address))
    wake(.processes)
    // The kubeconfig lists the API servers.
    wake(.certificates)
  }

  private func publish(_ records: ClusterRecords, of plan: ClusterPlan) throws {
    latestRecords = records
    wake(.settings)
    guard plan.roles.contains(.controlPlane) else { return }
    let hosts = try records.rotationHosts(of: plan, in: folder)
    if hosts.pending.isEmpty != rotationHosts.pending.isEmpty { wake(.certificates) }
    rotationHosts = hosts
  }

  private func applySettings() async throws -> Duration? {
    guard let latestRecords else { return nil }
    // The host's own report wakes this job, so a failed attempt would repeat without a pause.
    if Machine.now() < nextSettingsAttempt { return nextSettingsAttempt - Machine.now() }
    let update = try HostSettingsUpdate(folder: folder, loop: loop, logger: logger)
    if try await update.run(latestRecords) == .waiting {
      nextSettingsAttempt = Machine.now() + .seconds(5)
    }
    // A user may remove an override at any time.
    return Self.glanceInterval
  }

  /// A host that was unreachable during its removal can no longer read the store.
  private func checkRemoval() async throws -> Duration {
    let plan = try ClusterPlan.existing(in: folder)
    if try await HostRegistration(plan: plan, folder: folder, loop: loop).isRemoved() {
      try stopHost(because: "this host was removed from its cluster")
      try HostShutdown(directory: folder, logger: logger)
        .recordRemoval(of: try plan.requireMembership().host)
    }
    return Self.glanceInterval
  }

  private func stopHost(because reason: String) throws {
    guard !isStoppingHost else { return }
    try HostShutdown(directory: folder, logger: logger).start(because: reason)
    isStoppingHost = true
  }

  // MARK: - Certificates

  private func renewCertificates(hasNews: Bool) async throws -> Duration {
    let now = Machine.wallTime()
    var rest = certificateRest ?? now..<now
    if hasNews || !rest.contains(now) {
      let latest = WallTime(milliseconds: now.milliseconds + Self.restMax.milliseconds)
      rest = now..<max(now, min(try await upkeep(at: now), latest))
      certificateRest = rest
    }
    return min(
      Self.glanceInterval, .milliseconds(max(100, rest.upperBound.milliseconds - now.milliseconds)))
  }

  /// Returns when something is due next.
  private func upkeep(at now: WallTime) async throws -> WallTime {
    let plan = try ClusterPlan.existing(in: folder)
    let upkeep = HostUpkeep(plan: plan, folder: folder, loop: loop)
    let outcome = try await upkeep.run()
    if outcome.made > 0 { logger.info("certificates renewed", ["count": outcome.made]) }
    wake(.settings)
    guard plan.roles.contains(.controlPlane) else { return outcome.nextDue }
    let nextStep = try upkeep.nextStep(hosts: rotationHosts)
    guard nextStep <= Machine.wallTime() else { return min(outcome.nextDue, nextStep) }
    for (domain, step) in try await upkeep.rotate([]).steps {
      logger.info(step.result, ["ca": domain.authority])
    }
    return now
  }
}
