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
  /// The time before which the cluster settings are not tried again.
  private var nextSettingsAttempt = Machine.now()
  private var lastComplaints: [Job: String] = [:]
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
  }

  /// Timers do not count a suspension and do not follow a clock that is set, so the clock is read
  /// this often.
  private static let glanceInterval = Duration.seconds(10)
  /// Somebody may have removed a file.
  private static let restMax = Duration.seconds(3600)
  private static let retryDelay = Duration.seconds(2)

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
    while true {
      let hasNews = woken.remove(job) != nil || lastComplaints[job] != nil
      var pause: Duration?
      do {
        pause = try await perform(job, hasNews: hasNews)
        lastComplaints[job] = nil
      } catch {
        let reason = (error as? CommandError)?.message ?? "\(error)"
        if lastComplaints.updateValue(reason, forKey: job) != reason {
          logger.warn("failed to \(job.rawValue)", ["error": reason])
        }
        pause = Self.retryDelay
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
    var known = try await take(records, from: client, of: plan, after: nil)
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
      known = try await take(records, from: client, of: plan, after: known)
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

  private struct Known {
    let servers: HostList
    let authorities: SharedAuthorities?
  }

  private func take(
    _ records: ClusterRecords, from client: StoreClient, of plan: ClusterPlan, after known: Known?
  ) async throws -> Known? {
    let store = HostStore(client)
    let history = try HostHistory(in: folder, adding: records)
    do {
      try history.save(in: folder)
      try HostDenyLists(plan: plan, folder: folder).write()
    } catch let failure as CommandError {
      logger.warn(
        "failed to save the cluster's host list and the revoked certificates",
        ["error": failure.message])
    }
    do {
      let registration = HostRegistration(plan: plan, folder: folder, loop: loop)
      if try await registration.ensure(in: records, store) {
        logger.warn(
          "registered this host again because it was missing from the cluster's host list")
        return known
      }
      if try await registration.updateRecord(in: records, store, isStarting: false) {
        logger.info("updated this host's address and roles in the cluster's host list")
        return known
      }
    } catch let rejected as HostRegistration.Rejected {
      try stopHost(because: rejected.message)
      return known
    }
    let now = Known(
      servers: history.excludingRemoved(records.roster).servers, authorities: records.authorities)
    // The first host's `init` has yet to write it.
    guard !now.servers.hosts.isEmpty else { return known }
    try apply(now, on: try plan.requireMembership().host, after: known)
    latestRecords = records
    wake(.settings)
    do {
      if plan.roles.isServer { try await store.restoreRemovals(of: history, in: records) }
    } catch {
      // The history still applies, and the next change or connection tries again.
      logger.warn(
        "failed to save the list of removed hosts in the store; will retry", ["error": "\(error)"])
    }
    return now
  }

  private func apply(_ now: Known, on own: Host, after known: Known?) throws {
    if now.authorities != known?.authorities {
      try now.authorities?.keep(in: folder)
      wake(.certificates)
    }
    if now.servers != known?.servers {
      try Membership.keep(now.servers, in: folder)
      updatePeers?(
        now.servers.hosts(with: .controlPlane, beside: own.name).map(
          \.address))
      wake(.processes)
      // The kubeconfig lists them.
      wake(.certificates)
    }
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
      var history = try HostHistory(in: folder, adding: ClusterRecords())
      history.record(HostList(), removed: [try plan.requireMembership().host.uid])
      try stopHost(because: "this host was removed from its cluster")
      try history.save(in: folder)
    }
    return Self.glanceInterval
  }

  /// A removed host must not go on: its pods' addresses go to the next one that joins, and nobody
  /// tells it who has the API's address.
  private func stopHost(because reason: String) throws {
    guard !isStoppingHost else { return }
    logger.error("stopping all cluster processes on this host", ["reason": reason])
    // That is this program, also after its file was replaced.
    var down = ProcessSpecification("/proc/self/exe", ["down", "--dir", folder.path])
    down.descriptors = [nil, StandardStream.error.rawValue, StandardStream.error.rawValue]
    down.newSession = true
    _ = try Process.spawn(down)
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
    guard try upkeep.nextStep() <= Machine.wallTime() else {
      return min(outcome.nextDue, try upkeep.nextStep())
    }
    for (door, step) in try await upkeep.rotate([]).steps {
      logger.info(step.result, ["ca": door.authority])
    }
    return now
  }
}
