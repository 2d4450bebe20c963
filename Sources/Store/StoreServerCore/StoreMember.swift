public import Base
import EtcdAPI
import KVStore
import Raft
public import WAL

/// One member of the store as a state machine without I/O. It combines Raft, the write-ahead log
/// and the key space, and turns events into effects.
///
/// ```
///   requests --> queued writes ----propose--> Raft -persist-> log --.disk--> durable
///      |               (follower: forward)      |                              |
///      |                                        +---- append to peers          |
///      +--> reads --read index--> confirmed     +---- committed <--------------+
///                                   |                     |
///                                   +---> key space <-- apply --> responses, watches
/// ```
///
/// Each `step` handles its events, applies committed entries, proposes queued writes, serves the
/// reads that are ready, and emits at most one write to the log. It is deterministic: the same
/// steps produce the same effects.
public struct StoreMember: ~Copyable, Core {
  public let configuration: MemberConfiguration
  /// The position at which recovery discarded an incomplete last batch of the log.
  public let tornLogPosition: WALPosition?
  var raft: RaftNode
  var log: WriteAheadLog
  var keySpace: KeySpace
  var applied: EntryID
  /// When the last batch was applied. The cluster time does not include the time since then.
  var appliedAt: Instant
  var now: ClockReading
  /// The deadline of requests that arrive in the current call of `step`.
  private(set) var requestDeadline = Instant(nanoseconds: 0)
  /// Whether the current call of `step` has had a tick, so that timeouts must be checked.
  private var isExpiryDue = false

  var output = MemberStepOutput()
  var counters = MemberCounters()
  /// Generates IDs, such as those of leases for which the client specified none.
  var random: PRNG

  // The state of pending writes.
  var pendingWrites: PendingWrites
  var proposalQueue = ProposalQueue()
  var writesAwaitingFormatCheck: [WriteAwaitingFormatCheck] = []
  var forwards: ForwardedWriteTracker
  var systemProposals = SystemProposals()
  var autoCompaction: AutoCompactor
  var nodeQuotas = NodeQuotas()
  /// The cluster clock, which is set while this member is the leader and may propose.
  var clusterClock: ClusterClock?
  var leaseClock = LeaseExpiryClock()

  // The state of pending reads and open streams.
  var reads = ReadQueue()
  var ranges: RangeReadsInProgress
  var backups = BackupsInProgress()
  var hashes = HashRequestsInProgress()
  var watchStreams = WatchStreams()
  var keepAlives = KeepAliveStreams()
  /// The open Lock and Election calls. Never iterated, to keep effects deterministic.
  var lockCalls: [RequestOrigin: LockCall] = [:]
  var defragmenting: [RequestOrigin] = []
  /// Whether watchers have more events than the last call of `step` could send.
  var isWatchBacklogged = false
  /// Whether a read or write was queued after the last call of `step` had dispatched its requests.
  private var hasLateRequests = false

  // The state of replication and storage.
  var membership: MembershipState
  /// The `MemberRecord` that this member publishes, which every tick compares with the stored one.
  let encodedRecord: Bytes
  var checkpoint: Checkpointer
  var snapshots: SnapshotReceiver
  private var raftFrames = RaftFrameEncoder()
  private var messagesAwaitingPersist = MessagesAwaitingPersist()
  /// The entry of the last `AppliedEntryMark` that was emitted.
  private var lastMarked = EntryID.zero

  // The state of the startup and of health checks.
  var catchUp: StartupCatchUp
  var earlyCampaign: StartupElection?
  var bootstrapCheck: BootstrapCheck
  var rollbackDetector: RollbackDetector
  var hashCheck = HashCheckState()
  var stalls: StallDetector
  var damagedPeers: [NodeID] = []

  // MARK: - Events

  /// Handles the events and appends the resulting effects. Does nothing after a `.stop` effect.
  public mutating func step(
    _ events: [MemberEvent], at moment: ClockReading, into effects: inout [MemberEffect]
  ) {
    guard !output.isStopped else { return }
    now = moment
    leaseClock.advance(
      to: moment.instant, raft: raft, hasLeases: keySpace.leaseCount > 0,
      configuration: configuration)
    requestDeadline = moment.instant + configuration.requestTimeout
    output.beginStep(with: &effects)
    for index in events.indices where !output.isStopped {
      events.withElement(at: index) { handle($0) }
    }
    finishStep()
    if let segment = keySpace.damagedSegment {
      output.discardStep(stoppingFor: .damaged(CheckpointManifest.segmentFilePath(segment)))
    }
    output.endStep(into: &effects)
  }

  private mutating func handle(_ event: MemberEvent) {
    switch event {
    case .started: beginStartupElection()
    case .tick: tick()
    case .resume: break
    case .client(let event): handleClientEvent(event)
    case .received(let bytes, let peer): receive(bytes, from: peer)
    case .connected(let peer):
      exchangeWatermarks(with: peer)
      sendMemberList(to: peer)
      snapshots.handlePeerConnected(peer, into: &output)
      campaignDuringStartup()
    case .disconnected(let peer):
      membership.liveness.recordDisconnect(peer)
      stepRaft(.disconnected(peer))
      // Save the watermarks at the next tick, after the more urgent writes of an election.
      rollbackDetector.scheduleWrite(at: now.instant)
    case .removed: membership.isRemoved = true
    case .memberListReceived(let memberList): adoptMemberList(from: memberList)
    case .replacementRequested(let peer):
      raiseAlarm(forDamaged: peer)
      proposeReplacement(of: peer)
    case .verificationFailed(let file): handleVerificationFailure(file)
    case .diskFailed(_, .notFound(let file)): output.stop(.damaged(file))
    case .diskCompleted(let token): handleDiskCompletion(token)
    case .diskFailed(_, let error):
      log.recordFlushFailed()
      output.stop(.disk(error))
    case .transferLeadership: transferLeadership()
    }
  }

  /// Whether work was deferred to keep `step` short. If so, deliver `.resume` after other pending
  /// events.
  public var hasBacklog: Bool {
    !output.isStopped
      && (applied.index < raft.commitIndex || keySpace.isApplying
        || reads.hasReadyRead(applied: applied.index) || ranges.hasWork || hashes.count > 0
        || isWatchBacklogged || isCompactionDue || backups.hasWork
        || hashCheck.hasWork || hasLateRequests)
  }

  /// Emits the ID of the last applied entry, before any response that exposes the applied state.
  /// Until the member has caught up, the ID that the previous process stored is kept, because it
  /// may have a higher index.
  private mutating func emitAppliedMark() {
    guard applied != lastMarked, catchUp.isComplete else { return }
    lastMarked = applied
    output.emit(.mark(AppliedEntryMark(applied)))
  }

  private mutating func tick() {
    membership.liveness.recordActivePeers(raft.progress, at: now.instant)
    // No event signals that a learner has caught up or a peer is back, so check at every tick.
    if membership.memberList.version > 0 { membership.isChanged = true }
    stepRaft(.tick)
    campaignDuringStartup()
    isExpiryDue = true
    backups.endTimedOutBackups(at: now.instant, into: &output)
    proposalQueue.requeueDeferred(at: now.instant)
    retryWritesAwaitingFormatCheck()
    detectStalls()
    tickCatchUp()
    proposeMaintenanceWrites()
    tickSnapshotTransfer()
    if raft.durableIndex > .zero { bootstrapCheck.stopChecking() }
    bootstrapCheck.queryPeers(
      membership.memberList.members, except: configuration.id, into: &output)
    tickHashCheck()
    tickRollbackDetector()
  }

  /// Does the work at the end of every call of `step`. Replication is emitted before the local disk
  /// write, and responses last.
  private mutating func finishStep() {
    if !output.isStopped { continueHashCheck() }
    guard !output.isStopped else { return }
    applyCommitted()
    guard !output.isStopped, keySpace.damagedSegment == nil else { return }
    // Expire after applying, so that a write that commits just at its deadline gets its result.
    if isExpiryDue { expireRequests() }
    isExpiryDue = false
    if !keySpace.isApplying { continueCatchUp() }
    emitAppliedMark()
    updateMembershipState()
    proposeOrForwardWrites()
    startReadRounds()
    flushLog()
    // During a long deletion the key space is not read, but Raft keeps running so that the leader
    // keeps its leadership.
    let queued = (pendingWrites.nextNumber, reads.addedCount)
    if !keySpace.isApplying { continueIncrementalReads() }
    hasLateRequests = queued != (pendingWrites.nextNumber, reads.addedCount)
    output.flushReply()
    raftFrames.clearCache()
    if membership.isRemoved { output.stop(.removed) }
  }

  /// Does a limited amount of each kind of work that reads the key space.
  private mutating func continueIncrementalReads() {
    serveReads()
    hashes.continueHashing(
      bytesMax: configuration.limits.readBytesPerStep, header: header, into: &output)
    backups.sendNextChunk(storageVersion: configuration.storageVersion, into: &output)
    continueCompaction()
    startOrContinueCheckpoint()
    deliverWatchEvents()
  }

  // MARK: - Raft

  mutating func stepRaft(_ event: RaftEvent) {
    var raftEffects: [RaftEffect] = []
    raft.step(event, into: &raftEffects)
    perform(raftEffects)
  }

  mutating func perform(_ raftEffects: [RaftEffect]) {
    for effect in raftEffects {
      switch effect {
      case .persist(let request):
        messagesAwaitingPersist.recordPersistRequested(request.sequence)
        log.append(
          PersistRequest(
            sequence: request.sequence, hardState: request.hardState,
            entries: configuration.encrypted(request.entries)))
      case .send(let message):
        output.emit(.send(raftFrames.encodeFrame(message), to: message.to))
      case .sendAfterPersist(let message):
        messagesAwaitingPersist.send(raftFrames.encodeFrame(message), to: message.to, into: &output)
      case .committed:
        // Committed entries are applied in `finishStep`, a limited number at a time.
        break
      case .roleChanged(let change):
        handleRoleChange(change)
      case .readReady(let context, let index):
        catchUp.recordLeaderIndex(index)
        let index = configuration.wal.plantedBug.is(.readBeforeApplied) ? .zero : index
        if context != StartupCatchUp.context { reads.confirmRound(context, at: index) }
      case .readFailed(StartupCatchUp.context): catchUp.readFailed()
      case .readFailed(let context):
        counters.readsRetried += 1
        reads.retryRound(context)
      case .sendSnapshot(let metadata, let peer):
        // The peer fetches the data, and Raft repeats the offer until it is installed.
        output.report(.snapshotOffered(to: peer, metadata.last.index))
      case .installSnapshot(let metadata, let leader):
        snapshots.start(metadata, from: leader, into: &output)
      }
    }
  }

  private mutating func handleRoleChange(_ change: RoleChange) {
    output.report(.roleChanged(change))
    counters.countLeaderChange(leader: change.leader)
    clusterClock = nil
    if configuration.wal.plantedBug.is(.writeProposedAgain) {
      requeueLostWrites(before: change.term)
    }
    // Forwarded writes are valid only for the term in which they were sent.
    proposalQueue.rejectForwarded(to: configuration.id, into: &output)
  }

  private mutating func receive(_ bytes: Bytes, from peer: NodeID) {
    let frame: PeerFrame
    do throws(PeerFrameError) {
      frame = try PeerFrame(decoding: bytes)
    } catch {
      return output.report(.malformedFrame(from: peer, error))
    }
    guard !membership.peers.removed.contains(peer) else {
      if frame != .removed { output.send(.removed, to: peer) }
      return
    }
    membership.liveness.recordMessage(from: peer)
    switch frame {
    case .raft(let message):
      guard message.from == peer, message.to == configuration.id, entriesFitInLogSegment(message)
      else { return }
      clearAlarm(forDamaged: peer)
      guard bootstrapCheck.acceptsRaftMessages(from: peer) else {
        return output.send(.bootstrapCheck, to: peer)
      }
      switch message.body {
      case .heartbeat(let acknowledged, _), .commit(let acknowledged):
        // This commit index never exceeds what this member has acknowledged as durable, so a higher
        // index than the log's last one means that the disk was rolled back.
        guard acknowledged > raft.lastIndex, message.term >= raft.term else { break }
        return output.stop(.rolledBack(acknowledged: acknowledged, actual: raft.lastIndex))
      default: break
      }
      stepRaft(.received(message))
    case .forward(let incarnation, let number, let term, let commands):
      guard forwards.recordIfNew(peer, incarnation: incarnation, number: number) else { return }
      handleForwardedWrites(commands, from: peer, in: term)
    case .forwardRejected(let term, let requests):
      for request in requests {
        if let command = pendingWrites.takeRejectedCommand(request, in: term) {
          proposalQueue.deferUntilTick(command)
        }
      }
    case .fetch(let snapshot, let file, let offset):
      serveSnapshotFetch(snapshot: snapshot, file: file, offset: offset, to: peer)
    case .chunk(let snapshot, let file, let offset, let total, let bytes):
      receiveChunk(
        SnapshotChunk(snapshot: snapshot, file: file, offset: offset, total: total, bytes: bytes),
        from: peer)
    case .snapshotExpired: snapshots.restart(from: peer, into: &output)
    case .bootstrapCheck:
      let isKnown = keySpace.memberAttributes.contains { $0.member == peer }
      output.send(.bootstrapCheckResponse(isKnown: isKnown), to: peer)
    case .bootstrapCheckResponse(let isKnown):
      guard membership.memberList[peer] != nil else { return }
      bootstrapCheck.receiveResponse(from: peer, isKnown: isKnown, into: &output)
    case .memberList(let memberList): adoptMemberList(from: memberList)
    case .watermarks(let watermark, let startup, let own):
      clearAlarm(forDamaged: peer)
      let reason = rollbackDetector.receiveWatermark(
        watermark, startup: startup, own: own, from: peer)
      if let reason { output.stop(bootstrapCheck.hasEmptyLog ? .alreadyBootstrapped : reason) }
    case .damaged: raiseAlarm(forDamaged: peer)
    case .hashRequest(let point): receiveHashRequest(point, from: peer)
    case .hashResponse(let point, let hash): receive(hash: hash, at: point, from: peer)
    case .ping(let number): output.send(.pong(number), to: peer)
    case .pong(let number): receivePong(number, from: peer)
    case .removed: membership.isRemoved = true
    }
  }

  /// Whether all entries fit in a log segment. If not, the peer has different limits.
  private func entriesFitInLogSegment(_ message: Message) -> Bool {
    guard case .append(_, let entries, _) = message.body else { return true }
    let bytesMax = log.configuration.entryBytesMax - EncryptionAtRest.overheadBytesMax
    return entries.allSatisfy { $0.payload.count <= bytesMax }
  }

  // MARK: - Write-ahead log

  /// Submits the next write to the log, unless one is in progress.
  mutating func flushLog() {
    guard !log.isWriting else { return }
    do throws(WALError) {
      guard var operations = try log.flush() else { return }
      operations.append(LogEndFile.updateOperation(to: log.end))
      output.submit(operations, .log)
      prepareSpareLogSegment()
    } catch {
      preconditionFailure("a member whose log failed has stopped")
    }
  }

  /// Submits the next write that preallocates a spare log segment, if one is needed.
  private mutating func prepareSpareLogSegment() {
    if let operations = log.prepareSpareSegment() { output.submit(operations, .spare) }
  }

  private mutating func handleDiskCompletion(_ token: DiskRequestID) {
    switch output.completeSubmission(token) {
    case .log:
      rollbackDetector.recordDurable(log.hardState.term)
      if let sequence = log.recordFlushCompleted() {
        messagesAwaitingPersist.handlePersistCompleted(sequence, into: &output)
        stepRaft(.persisted(sequence))
      }
    case .spare:
      log.recordSparePrepared()
      prepareSpareLogSegment()
    case .checkpoint: handleCheckpointWrite()
    case .snapshotSegment:
      snapshots.handleSegmentWritten(into: &output)
      installSnapshot()
    case .snapshotManifest: handleSnapshotManifestWritten()
    case .housekeeping: break
    }
  }
}
