import Base
import Cryptography
import EtcdAPI
import EventLoop
import KVStore
import Linux
import Raft
import StoreServerCore
import Transport

/// Runs a `StoreMember` in a process, and performs its network and disk I/O.
///
/// Each iteration of the event loop collects the events, calls `StoreMember.step` once for all of
/// them, and performs its effects in order:
///
///     clients, peers, ticks, disk --> host --end of iteration--> member
///     disk thread, peers, one write per client connection <--effects---+
final class StoreServer: PeerTransportDelegate {
  let configuration: StoreConfiguration
  let loop: EventLoop
  let logger: Logger
  let metrics: StoreMetrics
  private let peerMetrics: PeerMetrics
  private let dependencies: Dependencies
  private var clusterIdentity: ClusterIdentity
  private let host: CoreHost<StoreMember>
  private var peers: PeerTransport?
  private(set) var clients: ClientPort?
  /// The start time and latency histogram of each pending disk submission that contains a sync.
  private var pendingSyncs: [DiskRequestID: (at: Instant, seconds: Histogram)] = [:]
  private var isResumeScheduled = false
  private var tickTimer: RepeatingTimer?
  private var verificationTimer: RepeatingTimer?
  private var hasReceivedFrameSinceTick = false
  private var phase = Phase.serving
  private var isDamaged = false
  private var hasFoundDamageAtExit = false
  private var notification = SystemdNotifier()
  private var lastTick: Instant?
  /// The member's counts of applied commands and served ranges after the previous
  /// `StoreMember.step`.
  private var appliedCommandCount: UInt64 = 0
  private var servedRangeCount: UInt64 = 0

  struct Dependencies {
    let disk: DiskThread
    let mark: AppliedMarkFile
    let fileVerifier: BackgroundFileVerifier
    let log: AsyncLogWriter
    let logger: Logger
    /// Nil if the log is in the data directory.
    let wal: WALDirectory?
  }

  enum Termination: Equatable {
    case exit(code: Int32)
    /// The data directory is outdated, and is marked for `MemberRebuild`.
    case rebuild
    /// Damage was found or repaired, so the data directory is opened again.
    case restart
  }

  private enum Phase {
    case serving
    /// After a signal: leadership is being transferred, and pending requests are completing.
    case shuttingDown
    case stopped(Termination)
  }

  private enum Timeouts {
    /// How long a shutdown waits for a new leader, in election timeouts.
    static let leaderTransferElections = 2
    /// The duration above which a disk sync is logged as slow, as in etcd.
    static let slowSync = Duration.seconds(1)
  }

  init(
    _ configuration: StoreConfiguration, _ clusterIdentity: ClusterIdentity,
    member: consuming StoreMember, dependencies: Dependencies, loop: EventLoop
  ) {
    self.configuration = configuration
    self.clusterIdentity = clusterIdentity
    self.dependencies = dependencies
    self.loop = loop
    logger = dependencies.logger
    metrics = StoreMetrics(
      member: clusterIdentity.identity.member, version: member.configuration.version,
      stats: member.stats, log: dependencies.log)
    peerMetrics = PeerMetrics(metrics.registry)
    host = CoreHost(member, on: loop)
  }

  /// Serves until a signal or a failure.
  func run(clients: ClientPort, peers: PeerTransport) -> Termination {
    self.clients = clients
    self.peers = peers
    clients.attachToServer(self)
    host.setEffectHandler { [unowned self] effect in perform(effect) }
    host.onStep = { [unowned self] duration in
      recordStepDuration(duration)
      scheduleDeferredWork()
    }
    let heartbeat = configuration.heartbeatInterval
    tickTimer = loop.scheduleRepeating(every: heartbeat) { [self] in tick() }
    verificationTimer = loop.scheduleRepeating(
      every: BackgroundFileVerifier.period, tolerance: .milliseconds(100)
    ) { [self] in verifyStoredFiles() }
    peers.setIdentity(clusterIdentity.identity)
    peers.currentMemberList = { [unowned self] in host.core.reportedMemberList }
    peers.onRemoval = { [unowned self] in host.enqueue(.removed) }
    peers.onReplacementRequest = { [unowned self] in host.enqueue(.replacementRequested($0)) }
    peers.onMemberList = { [unowned self] in host.enqueue(.memberListReceived($0)) }
    updatePeers(to: host.core.peers)
    warnIfPeerURLsChanged()
    peers.dialAll()
    loop.submitLocally { [host] in host.enqueue(.started) }
    mapCheckpointedSegments()
    logger.info("using the data directory", ["data-dir": absoluteDataDirectory])
    logger.info(
      "serving",
      [
        "member": clusterIdentity.identity.member, "name": configuration.name,
        "cluster": String(clusterIdentity.identity.cluster, radix: 16),
        "clients": configuration.listenClientURLs.map(\.text).joined(separator: ","),
        "peers": configuration.listenPeerURLs.map(\.text).joined(separator: ","),
      ])
    loop.run()
    if isDamaged, !rewriteFilesFromMemory() { return .exit(code: 1) }
    guard case .stopped(let termination) = phase else { return .exit(code: 0) }
    return termination
  }

  /// Warns if the flags differ from the member list, because peers dial only the listed URLs.
  private func warnIfPeerURLsChanged() {
    let ownURLs = configuration.local.peerURLs.map(\.text)
    guard let listedURLs = clusterIdentity.memberList[clusterIdentity.identity.member]?.peerURLs,
      listedURLs.sorted() != ownURLs.sorted()
    else { return }
    let update = "member update \(configuration.name) --peer-urls \(ownURLs.joined(separator: ","))"
    logger.warn(
      "detected a peer URL change: --initial-advertise-peer-urls does not match the member "
        + "list, so other members may be unable to connect; to update the list, "
        + "run 'keelson store \(update)'",
      ["known": listedURLs.joined(separator: ","), "unless-done": "keelson store \(update)"])
  }

  // MARK: - Events

  private func tick() {
    host.enqueue(.tick)
    let stats = stats
    clients?.trackLeaderAvailability(stats.leader, electionTicks: configuration.electionTicks)
    // Like etcd, a member is ready only when it is part of a quorum.
    if stats.isReady { notification.sendReady(logger) }
    // etcd counts a heartbeat as failed if it is sent more than one interval late.
    if stats.role == .leader, let lastTick,
      loop.now - lastTick > configuration.heartbeatInterval * 2
    {
      metrics.lateHeartbeats.increment(
        by: UInt64(max(0, clusterIdentity.memberList.members.count - 1)))
    }
    lastTick = loop.now
    // A follower handles its next tick together with the next heartbeat. If none arrives, its ticks
    // are on time again long before the election timeout.
    let expectsHeartbeat = stats.role == .follower && hasReceivedFrameSinceTick
    tickTimer?.tolerance = expectsHeartbeat ? configuration.heartbeatInterval : .zero
    hasReceivedFrameSinceTick = false
  }

  private func recordStepDuration(_ duration: Duration) {
    let commands = host.core.appliedCommandCount - appliedCommandCount
    let ranges = host.core.servedRangeCount - servedRangeCount
    guard commands + ranges > 0 else { return }
    appliedCommandCount += commands
    servedRangeCount += ranges
    // Record the average duration of the requests, because reading the clock for each request would
    // cost as much as serving a small request.
    let average = Double(duration.nanoseconds) / 1e9 / Double(commands + ranges)
    if commands > 0 { metrics.applySeconds.observe(average, times: commands) }
    if ranges > 0 { metrics.rangeSeconds.observe(average, times: ranges) }
    let threshold = configuration.slowApplyThreshold
    guard commands > 0, duration > threshold, threshold > .zero else { return }
    metrics.slowApplies.increment()
    logger.warn("apply request took too long", ["took": "\(duration)", "requests": commands])
  }

  func handle(_ event: ClientEvent) { host.enqueue(.client(event)) }

  func peerConnected(_ peer: NodeID) { host.enqueue(.connected(peer)) }
  func peerDisconnected(_ peer: NodeID) { host.enqueue(.disconnected(peer)) }

  func peerReceived(_ frame: Bytes, from peer: NodeID) {
    // A tick that was due before a heartbeat must not count toward the next election timeout.
    tickTimer?.fireIfDelayed()
    hasReceivedFrameSinceTick = true
    peerMetrics[peer].receivedBytes.increment(by: UInt64(frame.count))
    host.enqueue(.received(frame, from: peer))
  }

  /// Handles a completed disk submission, on the event loop's thread.
  func handleDiskCompletion(_ token: DiskRequestID, _ error: DiskError?) {
    let writeTime = dependencies.disk.takeWriteTime()
    if let sync = pendingSyncs.removeValue(forKey: token) {
      let elapsed = Machine.now() - sync.at
      sync.seconds.observe(elapsed)
      if sync.seconds === metrics.syncSeconds { metrics.writeSeconds.observe(writeTime) }
      if elapsed > Timeouts.slowSync { logger.warn("slow fdatasync", ["took": "\(elapsed)"]) }
    }
    host.enqueue(error.map { .diskFailed(token, $0) } ?? .diskCompleted(token))
  }

  /// Resumes the member's deferred work in the next iteration, together with any new events.
  private func scheduleDeferredWork() {
    guard host.core.hasBacklog, !isResumeScheduled else { return }
    isResumeScheduled = true
    loop.submitLocally { [self] in
      isResumeScheduled = false
      host.enqueue(.resume)
    }
  }

  // MARK: - Effects

  private func perform(_ effect: MemberEffect) {
    switch effect {
    case .disk(let operations, let token): submit(operations, token)
    case .send(let frame, let peer): send(frame, to: peer)
    case .mark(let mark): dependencies.mark.write(mark)
    case .reply(let batch): clients?.deliver(batch)
    case .password(let job): clients?.startPasswordJob(job)
    case .peers(let peers): updatePeers(to: peers)
    case .wake(let due):
      loop.schedule(after: due - Machine.now()) { [host] in host.enqueue(.resume) }
    case .report(let report): log(report)
    case .stop(let reason): stop(because: reason)
    }
  }

  private func send(_ frame: [Bytes], to peer: NodeID) {
    guard let peers, peers.acceptsFrames(for: peer) else {
      return peerMetrics[peer].sendFailures.increment()
    }
    peerMetrics[peer].sentBytes.increment(by: UInt64(frame.reduce(0) { $0 + $1.count }))
    peers.send(frame, to: peer)
  }

  /// Updates the transport and saves the member list. This blocks on the disk, once per membership
  /// change.
  private func updatePeers(to newPeers: PeerSet) {
    peers?.update(newPeers)
    metrics.recordMembers(
      newPeers.memberList.members.map { NodeID($0.id) }, local: clusterIdentity.identity.member)
    clients?.isLearner = newPeers.memberList[clusterIdentity.identity.member]?.isLearner ?? false
    guard newPeers.memberList != clusterIdentity.memberList else { return }
    if newPeers.memberList.version != clusterIdentity.memberList.version {
      let members = newPeers.memberList.members.map { NodeID($0.id).description }
      logger.info("cluster membership changed", ["members": members.joined(separator: ",")])
    }
    clusterIdentity.memberList = newPeers.memberList
    do throws(Errno) { try clusterIdentity.write(in: configuration.dataDirectory) } catch {
      logger.warn(
        "failed to save the member list; some peers may be unreachable after a restart",
        ["error": error])
    }
  }

  private func submit(_ operations: [DiskOperation], _ token: DiskRequestID) {
    var seconds: Histogram?
    for operation in operations {
      switch operation {
      case .write(_, _, let bytes): metrics.writtenBytes.increment(by: UInt64(bytes.count))
      case .sync(let file):
        seconds = file.text.hasPrefix("wal/") ? metrics.syncSeconds : metrics.commitSeconds
      case .makeDirectory, .create, .syncDirectory, .rename, .remove: break
      }
    }
    if let seconds { pendingSyncs[token] = (Machine.now(), seconds) }
    dependencies.disk.submit(operations, token: token)
  }

  private func log(_ report: MemberNotification) {
    switch report {
    case .roleChanged(let change):
      tickTimer?.tolerance = .zero
      logger.info(
        "raft role changed",
        [
          "role": "\(change.role)", "term": change.term,
          "leader": change.leader?.description ?? "none",
        ])
    case .autoCompactionStarted(let revision):
      logCompaction(to: revision)
    case .compacted(let revision):
      metrics.lastCompaction.set(Int(Machine.wallTime().milliseconds / 1_000))
      logger.info("finished scheduled compaction", ["compact-revision": revision])
    case .checkpointed(let index, let bytes):
      logger.info("checkpoint written", ["index": index, "bytes": bytes])
      mapCheckpointedSegments()
    case .snapshotOffered(let peer, let index):
      logger.info("offered a Raft snapshot to a lagging member", ["peer": peer, "index": index])
    case .segmentReceived(let segment, let file):
      // If this fails, the segment stays in memory, and `mapCheckpointedSegments` reports the error
      // later.
      guard let mapping = try? FileMapping(configuration.dataDirectory + "/" + file.text) else {
        return
      }
      host.core.mapReceivedSegment(segment, to: mapping)
    case .stallChanged(let stall):
      clients?.handleStallChange(stall)
      log(stall)
    case .authChanged(let change):
      logger.info(
        change.action,
        ["user": change.user ?? "", "role": change.role ?? "", "by": change.caller ?? ""])
    case .snapshotInstalled(let index):
      logger.info("installed a Raft snapshot from the leader", ["index": index])
      mapCheckpointedSegments()
    case .roundTrip(let peer, let time): peerMetrics[peer].roundTripSeconds.observe(time)
    case .peerDamaged(let peer):
      metrics.peerCorruptions.increment()
      logger.warn(
        "alarm CORRUPT: a peer has damaged data; that peer is being repaired automatically",
        ["peer": peer])
    case .hashMismatch(let peer, let revision):
      metrics.peerCorruptions.increment()
      logger.error(
        "detected possible data corruption: the key-value hash differs between this member "
          + "and a peer",
        ["peer": peer, "revision": revision])
    case .malformedFrame(let peer, let error):
      logger.warn("received a malformed peer message", ["peer": peer, "error": "\(error)"])
    }
  }

  private var absoluteDataDirectory: String {
    let path = configuration.dataDirectory
    guard !path.hasPrefix(bytes: "/"), let parent = try? Files.linkTarget("/proc/self/cwd") else {
      return path
    }
    return parent + "/" + path
  }

  private func log(_ stall: StallReason?) {
    let directory = configuration.dataDirectory
    switch stall {
    case nil: logger.info("disk writes and commits are no longer overdue")
    case .disk: logger.warn("not ready: a disk write is overdue", ["directory": directory])
    case .ownDisk:
      logger.warn(
        "not ready: a disk write is overdue, so clients and leadership move to other members",
        ["directory": directory])
    case .commit:
      logger.warn("not ready: writes are not being committed; check the other members' disks")
    }
  }

  /// Logs an automatic compaction in etcd's wording.
  private func logCompaction(to revision: Int64) {
    switch configuration.autoCompaction {
    case .off: preconditionFailure("unlimited history disables automatic compaction")
    case .whenSpaceIsLow:
      logger.info(
        "starting auto compaction to free space; --auto-compaction-retention=0 keeps all history",
        ["revision": revision])
    case .periodic(let retention), .bounded(let retention):
      logger.info(
        "starting auto periodic compaction",
        ["revision": revision, "compact-period": "\(retention)"])
    case .revisions(let retention):
      logger.info(
        "starting auto revision compaction",
        ["revision": revision, "revision-compaction-retention": retention])
    }
  }

  /// Memory-maps the checkpointed segments, so that their history is read through the page cache
  /// instead of the heap.
  private func mapCheckpointedSegments() {
    for (segment, file) in host.core.mappableSegments {
      let path = configuration.dataDirectory + "/" + file.text
      do {
        let mapping = try FileMapping(path)
        if host.core.mapSegment(segment, to: mapping) { continue }
        host.enqueue(.verificationFailed(file))
      } catch {
        logger.warn(
          "failed to memory-map a data file; its contents stay in memory, so this member "
            + "uses more memory",
          ["file": path, "error": error.description])
      }
    }
    host.core.releaseMappedPages()
  }

  // MARK: - Damage

  private func verifyStoredFiles() {
    dependencies.fileVerifier.verifyNextFiles(host.core, clusterIdentity, on: loop) {
      [self] finding in
      if case .stopped = phase { return }
      switch finding {
      case .damaged(let file): host.enqueue(.verificationFailed(file))
      case .identityDamaged(let name):
        do throws(StartError) {
          try clusterIdentity.rewriteFileIfChanged(name, in: configuration.dataDirectory, logger)
        } catch {
          logger.error(error.description)
        }
      case .directoryRemoved:
        logger.error(
          "stopped: the data directory was removed. Replace this member (see 'keelson help "
            + "members') or, if no other member has the data, restore a backup (see 'keelson help "
            + "backups').",
          ["directory": configuration.dataDirectory])
        terminate(.exit(code: 1))
      }
    }
  }

  /// Rewrites the stopped member's files from memory. Returns false if that failed.
  private func rewriteFilesFromMemory() -> Bool {
    // Submissions complete in order, so the disk thread is idle after this one.
    let barrier = DiskRequestID(.max)
    pendingSyncs[barrier] = (Machine.now(), metrics.commitSeconds)
    dependencies.disk.submit([], token: barrier)
    loop.run { pendingSyncs[barrier] == nil }
    let directory = configuration.dataDirectory
    do {
      try dependencies.wal?.createLinkAndIDFiles()
      // Use a new disk thread, because the member's thread holds descriptors of files that may have
      // been deleted.
      let disk = try DiskThread(root: directory, loop: loop) { _, _ in }
      defer { disk.close() }
      try host.core.rewriteFiles(on: disk)
      for name in clusterIdentity.files.keys {
        try clusterIdentity.rewriteFileIfChanged(name, in: directory, logger)
      }
      return true
    } catch {
      let reason =
        (error as? MemberError).map { StartError.errorMessage(of: $0, directory) } ?? "\(error)"
      logger.error(
        "stopped: the data directory has damaged files, and the automatic repair failed",
        ["directory": directory, "error": reason])
      return false
    }
  }

  // MARK: - Shutdown

  /// Shuts down after a signal: transfers leadership so that the other members need no election
  /// timeout, and drains the clients. A second signal exits immediately.
  func shutDown(_ signal: Signal) {
    if case .stopped(.restart) = phase { phase = .stopped(.exit(code: 0)) }
    guard case .serving = phase else { return terminate(.exit(code: 0)) }
    logger.info("leaving", ["signal": signal.number])
    phase = .shuttingDown
    clients?.drain()
    if stats.role == .leader, peers?.connectedCount != 0 { host.enqueue(.transferLeadership) }
    let since = loop.now
    // Check at the end of every iteration, after `StoreMember.step`. Ticks ensure regular
    // iterations.
    loop.onEveryIterationEnd { [self] in loop.atIterationEnd { [self] in finishIfDrained(since) } }
  }

  private func finishIfDrained(_ since: Instant) {
    let election = configuration.heartbeatInterval * configuration.electionTicks
    let isLeadershipTransferred =
      stats.role != .leader || peers?.connectedCount == 0
      || loop.now - since >= election * Timeouts.leaderTransferElections
    let isDrained =
      clients?.isDrained != false || loop.now - since >= configuration.requestTimeout
    guard isLeadershipTransferred, isDrained, case .shuttingDown = phase else { return }
    // Damaged files can be rewritten only while their content is still in memory.
    if !hasFoundDamageAtExit, let file = dependencies.fileVerifier.findDamagedFile(host.core) {
      hasFoundDamageAtExit = true
      return host.enqueue(.verificationFailed(file))
    }
    terminate(.exit(code: 0))
  }

  private func stop(because reason: StopReason) {
    switch reason {
    case .disk(let error):
      logger.error(
        "stopped: a write failed, so the data on disk may be incomplete",
        ["error": StartError.errorMessage(of: error, configuration.dataDirectory)])
    case .removed:
      logger.warn(
        "stopped: this member was removed from the cluster. If the cause was "
          + "--force-new-cluster on another member, this member's data directory may contain "
          + "writes that are missing from the cluster")
      return terminate(.exit(code: 0))
    case .alreadyBootstrapped:
      logger.error(
        "stopped: " + StartError.alreadyBootstrapped(name: configuration.name).description)
    case .rolledBack(let acknowledged, let actual):
      logger.error(
        "detected an outdated data directory: it lacks writes that this member acknowledged "
          + "(the Raft log ends at index \(actual) instead of \(acknowledged)); rebuilding this member "
          + "automatically from the other members",
        ["acknowledged": acknowledged, "log-ends": actual])
      return requestRebuild()
    case .diverged(let revision):
      logger.error(
        "alarm CORRUPT: this member's data does not match the data on the majority "
          + "of members (the key-value hash differs); rebuilding this member automatically from "
          + "the other members",
        ["revision": revision])
      return requestRebuild()
    case .damaged(let file):
      logger.error(
        "alarm CORRUPT: a data file failed its integrity check; this member is "
          + "unavailable until the automatic repair completes",
        ["file": "\(configuration.dataDirectory)/\(file.text)"])
      isDamaged = true
      if case .shuttingDown = phase { return terminate(.exit(code: 0)) }
      return terminate(.restart)
    case .undecodable(let index):
      logger.error(
        "stopped: this version of Keelson cannot decode a committed Raft log entry; if "
          + "other members run a newer version, upgrade this member",
        ["index": index])
    }
    terminate(.exit(code: 1))
  }

  private func requestRebuild() {
    do throws(Errno) {
      try clusterIdentity.write(in: configuration.dataDirectory, named: MemberRebuild.marker)
      terminate(.rebuild)
    } catch {
      let advice = StartError.replacementAdvice(of: configuration.name)
      logger.error(
        "stopped: this member's data is unusable, and the automatic rebuild cannot "
          + "start because writing to the data directory failed. \(advice)", ["error": error])
      terminate(.exit(code: 1))
    }
  }

  private func terminate(_ termination: Termination) {
    if case .stopped = phase { return }
    phase = .stopped(termination)
    host.close()
    tickTimer?.cancel()
    verificationTimer?.cancel()
    clients?.close()
    peers?.close()
    // Pending responses are still sent at the end of this iteration.
    loop.stop()
  }

  // MARK: - Statistics

  var stats: MemberStats { host.core.stats }
  var hasLeader: Bool { host.core.hasLeader }
  var isConnectedToQuorum: Bool { host.core.hasQuorum { peers?.isConnected(to: $0) == true } }
  var header: ResponseHeader { host.core.header }
  var tokenSecret: Bytes { host.core.tokenSecret }
  var version: String { host.core.configuration.version }

  var metricsPage: String {
    if let stats = clients?.httpMetrics { metrics.recordClientTraffic(stats) }
    metrics.activePeers.set(peers?.connectedCount ?? 0)
    return metrics.render(stats)
  }
}
