import Base
import EtcdAPI
import KVStore
import Raft
import StoreServerCore
import WAL

/// A simulated machine with a disk, clocks and, while it is running, a store member.
final class SimulatedHost {
  let number: Int
  var id: NodeID
  var disk: SimulatedDisk
  var configuration: MemberConfiguration
  var member: StoreMember?
  /// The repair that runs in place of the member while the member's checkpoint is damaged.
  var repair: CheckpointRepair?
  /// Incremented on each start and exit, so that events scheduled for an earlier process are
  /// ignored.
  var incarnation = 0
  /// The member's record of its last applied entry. It survives a process exit, but not a power
  /// loss.
  var appliedMark: AppliedEntryMark?
  var preRestartState = PreRestartRevisions()
  /// While the process is paused, its events are queued and its clocks keep running.
  var isPaused = false
  var inbox: [MemberEvent] = []
  var isDiskBusy = false
  var isResumeScheduled = false
  /// The disk performs no operation before this time.
  var stalledUntil = Instant.start
  var syncDelay = Duration.zero
  /// The additional latency of log syncs only. A commit can wait for several other syncs, so
  /// delaying those could make it time out.
  var logSyncDelay = Duration.zero
  var isDiskHung = false
  var effectsBeforeCrash: Int?
  /// Whether a disk fault was injected, so the member may stop.
  var mayStop = false
  /// Whether the member is being removed, so it may stop.
  var isBeingRemoved = false
  /// Whether the disk was replaced with an older copy, so the member must stop.
  var isRolledBack = false
  /// Whether the member was permanently removed. Nothing starts until a new member is assigned.
  var isVacant = false
  /// The monotonic clocks of different machines are unrelated.
  let clockOffset: Duration
  /// Each machine's wall clock has its own offset.
  var wallOffset: Int64

  init(number: Int, plan: FaultPlan, random: inout PRNG) {
    self.number = number
    id = NodeID(UInt64(number) + 1)
    disk = SimulatedDisk(random: random.fork())
    clockOffset = .milliseconds(random.randomBelow(1_000_000))
    wallOffset = 1_767_225_600_000 + Int64(random.randomBelow(10_000))
    configuration = MemberConfiguration(
      id: id, clusterID: 0xC1,
      initialMembers: (0..<plan.memberCount).map { number in
        MemberConfiguration.InitialMember(
          id: NodeID(UInt64(number) + 1), name: "m\(number + 1)",
          peerURLs: ["http://127.0.0.1:\(2380 + number)"])
      })
    plan.applySmallLimits(&configuration)
  }

  var name: String { "m\(number + 1)" }
  var isRunning: Bool { member != nil || repair != nil }
  var servesClients: Bool { member != nil && member?.stats.stall != .ownDisk }
  var peerURLs: [String] { ["http://127.0.0.1:\(2380 + number)"] }

  /// Whether this host's member accepts a peer connection with the other host's member.
  func acceptsConnection(to other: SimulatedHost) -> Bool {
    member?.peers.members.contains { $0.id == other.id.value } ?? (repair != nil)
  }

  func clockReading(at now: Instant) -> ClockReading {
    ClockReading(
      instant: now + clockOffset,
      wall: WallTime(milliseconds: wallOffset + now.nanoseconds / 1_000_000))
  }
}

extension SimulationWorld {
  // MARK: - Processes

  func startMember(_ number: Int) {
    let host = hosts[number]
    guard !host.isRunning, !host.isVacant else { return }
    host.incarnation += 1
    host.isPaused = false
    host.inbox = []
    host.isDiskBusy = false
    host.isResumeScheduled = false
    host.effectsBeforeCrash = nil
    if changesKeys {
      host.configuration.encryption = SimulatedEncryptionKey.randomEncryption(&random)
    }
    if !isFaultFree, random.oneIn(changesKeys ? 3 : 10) {
      host.disk.operationsBeforeCrash = random.randomBelow(changesKeys ? 40 : 8)
    }
    do throws(MemberError) {
      host.member = try StoreMember.recover(
        host.configuration, disk: host.disk, time: host.clockReading(at: queue.now),
        seed: random.next(),
        mark: host.appliedMark, map: { [disk = host.disk] in disk.memoryMap($0) })
      host.disk.operationsBeforeCrash = nil
    } catch {
      recoveryFailed(host, error)
      return
    }
    host.preRestartState.recordStart()
    trace.add(UInt64(number) << 8 | 1)
    queue.schedule(.tick(host: number, incarnation: host.incarnation), after: plan.heartbeat)
    for peer in hosts.indices where peer != number { scheduleConnect(number, peer) }
    sendCallsAfterRestart(number)
    deliver(host, .started)
  }

  private func recoveryFailed(_ host: SimulatedHost, _ error: MemberError) {
    if let corruption, corruption.victim === host, let part = error.damagedPart {
      return corruption.startRepair(part)
    }
    // A crash during recovery and a full disk are injected faults.
    guard error.isSimulated else {
      violations.append("\(host.name) does not start: \(error)")
      return
    }
    host.disk.crash()
    host.appliedMark = nil
    host.preRestartState.recordExit(losingPower: true)
    queue.schedule(.start(host: host.number), after: .milliseconds(500))
  }

  /// Kills the process. Half of the time, the machine also loses power and its unsynced data.
  func crashMember(_ number: Int) {
    endMemberProcess(number, losingPower: random.oneIn(2))
  }

  private func endMemberProcess(_ number: Int, losingPower: Bool) {
    let host = hosts[number]
    guard host.isRunning else { return }
    host.repair = nil
    trace.add(UInt64(number) << 8 | 2)
    counters.crashes += 1
    host.member = nil
    host.incarnation += 1
    host.preRestartState.recordExit(losingPower: losingPower)
    if losingPower {
      host.appliedMark = nil
      host.disk.crash()
    } else {
      host.disk.endProcess()
    }
    for peer in hosts.indices where peer != number { breakLink(number, peer) }
    for connection in connections.indices where connections[connection].host == number {
      closeFromHost(connection)
    }
    queue.schedule(.start(host: number), after: .milliseconds(50 + random.randomBelow(2_500)))
  }

  func tickMember(_ number: Int, _ incarnation: Int) {
    let host = hosts[number]
    guard host.incarnation == incarnation else { return }
    queue.schedule(.tick(host: number, incarnation: incarnation), after: plan.heartbeat)
    // A paused process sees only one tick, however long the pause lasted.
    if host.isPaused, host.inbox.contains(where: \.isTick) { return }
    deliver(host, .tick)
  }

  func deliverResumeEvent(_ number: Int, _ incarnation: Int) {
    let host = hosts[number]
    guard host.incarnation == incarnation else { return }
    host.isResumeScheduled = false
    deliver(host, .resume)
  }

  func unpauseMember(_ number: Int) {
    let host = hosts[number]
    guard host.isPaused else { return }
    host.isPaused = false
    deliver(host, exchange(&host.inbox, with: []))
  }

  func deliver(_ host: SimulatedHost, _ event: MemberEvent) { deliver(host, [event]) }

  /// Passes the events to the host's member and performs the resulting effects.
  func deliver(_ host: SimulatedHost, _ events: [MemberEvent]) {
    if host.repair != nil, let corruption { return corruption.stepRepair(events) }
    guard host.member != nil, !events.isEmpty else { return }
    if host.isPaused {
      host.inbox += events
      return
    }
    var effects: [MemberEffect] = []
    host.member?.step(events, at: host.clockReading(at: queue.now), into: &effects)
    // The revision of a member that has read damaged data is meaningless.
    if host.member?.hasReadDamagedData == false { recordRevisions(of: host) }
    let incarnation = host.incarnation
    for effect in effects {
      if let remaining = host.effectsBeforeCrash {
        if remaining == 0 { crashMember(host.number) }
        host.effectsBeforeCrash = remaining - 1
      }
      guard host.incarnation == incarnation else { return }
      perform(effect, at: host)
    }
    guard host.incarnation == incarnation, let hasBacklog = host.member?.hasBacklog else { return }
    if hasBacklog, !host.isResumeScheduled {
      host.isResumeScheduled = true
      queue.schedule(.resume(host: host.number, incarnation: incarnation), after: .microseconds(50))
    }
  }

  /// Records when each revision was first applied on any member, and checks compactions.
  private func recordRevisions(of host: SimulatedHost) {
    guard !isHistoryChecked, let revision = host.member?.revision,
      let compacted = host.member?.compactRevision
    else { return }
    while Int64(revisionTimes.count) <= revision { revisionTimes.append(queue.now) }
    retention.checkCompaction(through: compacted, at: queue.now, creationTimes: revisionTimes)
    violations += retention.violations
  }

  func perform(_ effect: MemberEffect, at host: SimulatedHost) {
    switch effect {
    case .disk(let operations, let token):
      host.disk.submit(operations, token: token)
      scheduleDiskOperation(host)
    case .send(let frame, let peer):
      let bytes = Bytes(joining: frame)
      trace.add(bytes)
      guard let target = hosts.first(where: { $0.id == peer }) else { return }
      send(bytes, from: host.number, to: target.number)
    case .peers(let peers):
      host.configuration.memberList = peers.memberList
      for other in hosts where other !== host && !host.acceptsConnection(to: other) {
        breakLink(host.number, other.number)
      }
    case .wake(let due):
      let delay = due - host.clockReading(at: queue.now).instant
      queue.schedule(.resume(host: host.number, incarnation: host.incarnation), after: delay)
    case .mark(let appliedMark):
      host.appliedMark = appliedMark
      guard let revision = host.member?.revision, let stats = host.member?.stats else { return }
      host.preRestartState.record(revision: revision, stats: stats)
    case .reply(let batch): sendReplies(batch)
    case .password: violations.append("a password is checked, though no client has one")
    case .report(let report): handleReport(report, from: host)
    case .stop(let reason): handleStop(host, reason)
    }
  }

  private func handleReport(_ report: MemberNotification, from host: SimulatedHost) {
    switch report {
    case .roleChanged(let change):
      leaders.recordRoleChange(change, at: host.id)
      control?.logEvent(host.name, "\(change.role)", [["term", "\(change.term)"]])
      violations += leaders.violations
    case .autoCompactionStarted(let revision):
      counters.autoCompactions += 1
      control?.logEvent(host.name, "compacts", [["revision", "\(revision)"]])
    case .compacted: counters.compactions += 1
    case .checkpointed:
      counters.checkpoints += 1
      mapSegments(of: host)
    case .hashMismatch(let peer, let revision):
      violations.append("\(host.name) and \(peer) have different hashes at \(revision)")
    case .snapshotOffered, .roundTrip, .peerDamaged, .authChanged: break
    case .segmentReceived(let segment, let file):
      if let mapping = host.disk.memoryMap(file) {
        host.member?.mapReceivedSegment(segment, to: mapping)
      }
    case .stallChanged(let stall):
      guard stall == .ownDisk else { return }
      // A real member rejects its clients' calls, and they switch to another member.
      for (number, connection) in connections.enumerated() where connection.host == host.number {
        if case .client = connection.owner { closeFromHost(number) }
      }
    case .snapshotInstalled:
      counters.snapshots += 1
      mapSegments(of: host)
      if hosts.contains(where: { $0 !== host && $0.member?.stats.isCompacting == true }) {
        counters.snapshotsInCompaction += 1
      }
    case .malformedFrame(let peer, let error):
      violations.append("\(host.name) cannot read a frame of \(peer): \(error)")
    }
  }

  private func mapSegments(of host: SimulatedHost) {
    guard let segments = host.member?.mappableSegments else { return }
    for (segment, file) in segments {
      if let mapping = host.disk.memoryMap(file) {
        _ = host.member?.mapSegment(segment, to: mapping)
      }
    }
  }

  private func handleStop(_ host: SimulatedHost, _ reason: StopReason) {
    counters.stops += 1
    switch reason {
    case .disk where host.mayStop:
      // If the disk is still full, the member may stop again after its restart.
      host.mayStop = host.disk.capacityBytes != .max
    case .removed where host.isBeingRemoved: host.isVacant = true
    case .rolledBack where host.isRolledBack:
      host.isVacant = true
      counters.rollbacks += 1
    case .damaged where corruption?.victim === host:
      if host.member?.hasReadDamagedData == true { counters.damagedReads += 1 }
      corruption?.rewriteFiles()
    case .disk, .removed, .undecodable, .alreadyBootstrapped, .rolledBack, .damaged, .diverged:
      violations.append("\(host.name) stops without cause: \(reason)")
    }
    endMemberProcess(host.number, losingPower: false)
  }

  // MARK: - Disks

  func setDiskHung(_ isHung: Bool, of host: SimulatedHost) {
    host.isDiskHung = isHung
    if host.isRunning { scheduleDiskOperation(host) }
  }

  private func scheduleDiskOperation(_ host: SimulatedHost) {
    guard !host.isDiskBusy, !host.isDiskHung, let operation = host.disk.nextOperation else {
      return
    }
    host.isDiskBusy = true
    var delay = Duration.microseconds(5 + random.randomBelow(40))
    switch operation {
    case .sync, .syncDirectory:
      delay = .microseconds(200 + random.randomBelow(2_000))
      if random.oneIn(200) {
        delay = .milliseconds(20 + random.randomBelow(100))
      }
      delay += host.syncDelay
      if case .sync(let file) = operation, file.directory == host.configuration.wal.directory {
        delay += host.logSyncDelay
      }
    case .makeDirectory, .create, .write, .rename, .remove: break
    }
    let start = max(queue.now, host.stalledUntil)
    queue.schedule(.disk(host: host.number, incarnation: host.incarnation), at: start + delay)
  }

  func runNextDiskOperation(_ number: Int, _ incarnation: Int) {
    let host = hosts[number]
    guard host.incarnation == incarnation else { return }
    host.isDiskBusy = false
    if let (token, error) = host.disk.runNextOperation() {
      deliver(host, error.map { .diskFailed(token, $0) } ?? .diskCompleted(token))
    }
    if host.incarnation == incarnation { scheduleDiskOperation(host) }
  }
}

extension MemberEvent {
  fileprivate var isTick: Bool {
    if case .tick = self { true } else { false }
  }
}

extension MemberError {
  /// Whether an injected disk fault explains this error.
  var isSimulated: Bool {
    switch self {
    case .disk(let error), .log(.disk(let error)):
      switch error {
      case .noSpace, .failed: true
      case .notFound: false
      }
    case .otherCluster, .otherMember, .identityLost, .corrupt, .missing, .unknownVersion,
      .keyMissing, .state, .log:
      false
    }
  }
}
