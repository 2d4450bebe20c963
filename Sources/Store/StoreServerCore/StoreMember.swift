public import Base
import EtcdAPI
import KVStore
import Raft
public import WAL

/// One member of the store without its sockets: Raft, the write-ahead log and the key space behind
/// one list of events and one list of effects.
///
/// ```
///   requests --> gathered writes --propose--> Raft --store--> log --.disk--> durable
///      |               (follower: forward)      |                              |
///      |                                        +---- append to peers          |
///      +--> reads --read index--> confirmed     +---- committed <--------------+
///                                   |                     |
///                                   +---> key space <-- apply --> answers, watches
/// ```
///
/// A turn is one `step`: it takes what happened, then applies what is committed, proposes what
/// gathered, answers what can be answered, and hands out at most one write to the log.
/// Deterministic: equal steps give equal effects.
public struct StoreMember: ~Copyable, Core {
  public let configuration: MemberConfiguration
  /// The position at which recovery discarded an incomplete last batch of the log.
  public let tornLogPosition: WALPosition?
  var raft: RaftNode
  var log: WriteAheadLog
  var keySpace: KeySpace
  /// The last entry that the key space has applied.
  var applied: EntryID
  /// When the last batch was applied: what has passed since is not in the cluster's time yet.
  var appliedAt: Instant
  var now: Moment
  /// A request that is taken in this turn times out then.
  private(set) var requestDeadline = Instant(nanoseconds: 0)
  var isStopped = false
  /// A tick has come in this turn.
  private var isExpiryDue = false

  var pendingWrites: PendingWrites
  var proposalQueue = ProposalQueue()
  var heldWrites: [HeldWrite] = []
  var forwards: ForwardTracker
  /// The term that others' gathered writes are meant for.
  var forwardedTerm = Term.zero
  var reads = ReadQueue()
  var ranges = OpenRanges()
  var backups: [OpenBackup] = []
  /// These clients wait for the end of a defragmentation.
  var defragmenting: [RequestOrigin] = []
  var hashes = Deque<OpenHash>()
  var hashCheck = HashCheck()
  var damagedPeers: [NodeID] = []
  /// Set while this member leads and may propose.
  var clusterClock: ClusterClock?
  var leaseClock = LeaseClock()
  var stalls: StallDetector
  var nodeQuotas = NodeQuotas()
  var streams = ClientStreams()
  /// Looked up only: the order reaches no effect.
  var lockCalls: [RequestOrigin: LockCall] = [:]
  var membership: MembershipState
  var bootstrapCheck: BootstrapCheck
  var rollbackDetector: RollbackDetector
  var earlyCampaign: EarlyCampaign?

  var raftFrames = RaftFrames()
  /// Messages that wait for the log to be durable up to a store effect.
  var heldMessages = Deque<HeldMessage>()
  var lastPersistRequested = PersistSequence.zero
  var lastPersistCompleted = PersistSequence.zero
  var diskQueue = DiskQueue()
  var checkpoint: CheckpointState
  var snapshots = SnapshotTransfer()
  /// Names leases whose identifier the client left to the server.
  var random: PRNG

  var effects: [MemberEffect] = []
  var reply = ReplyBatch()
  var counters = MemberCounters()
  /// Watchers have more to hear than the last turn had room for.
  var isWatchBacklogged = false
  /// A read or write was queued after this turn had dispatched its requests.
  private var hasLateRequests = false
  var systemProposals = SystemProposals()
  var catchUp: CatchUp
  /// What the shell was last told to mark.
  var lastMarked = EntryID.zero
  var autoCompaction: AutoCompaction

  /// Raft tolerates lost messages, and a disk that hangs must not fill the memory.
  private static let heldMessagesMax = 100_000

  struct HeldMessage {
    let sequence: PersistSequence
    let peer: NodeID
    let frame: [Bytes]
  }

  // MARK: - Events

  /// After a `.stop` nothing follows.
  public mutating func step(
    _ events: [MemberEvent], at moment: Moment, into effects: inout [MemberEffect]
  ) {
    guard !isStopped else { return }
    now = moment
    leaseClock.advance(
      to: moment.instant, raft: raft, hasLeases: keySpace.leaseCount > 0,
      configuration: configuration)
    requestDeadline = moment.instant + configuration.requestTimeout
    swap(&effects, &self.effects)
    let firstEffect = self.effects.count
    for event in events where !isStopped { handle(event) }
    finishStep()
    discardEffectsIfDamaged(from: firstEffect)
    swap(&effects, &self.effects)
  }

  private mutating func handle(_ event: MemberEvent) {
    switch event {
    case .started: startEarlyCampaign()
    case .tick: tick()
    case .resume: break
    case .client(let event): handleClientEvent(event)
    case .received(let bytes, let peer): receive(bytes, from: peer)
    case .connected(let peer):
      exchangeWatermarks(with: peer)
      sendMemberList(to: peer)
      snapshotPeerConnected(peer)
      campaignEarly()
    case .disconnected(let peer):
      membership.liveness.disconnected(peer)
      stepRaft(.disconnected(peer))
      // Behind what an election has to write, which is more urgent.
      rollbackDetector.nextWrite = now.instant
    case .removed: membership.isRemoved = true
    case .memberListReceived(let memberList): adoptMemberList(from: memberList)
    case .replacementRequested(let peer):
      raiseAlarm(forDamaged: peer)
      proposeReplacement(of: peer)
    case .verificationFailed(let file): fileFailedVerification(file)
    case .diskFailed(_, .notFound(let file)): stop(.damaged(file))
    case .diskCompleted(let token): diskCompleted(token)
    case .diskFailed(_, let error):
      log.failed()
      stop(.disk(error))
    case .transferLeadership: transferLeadership()
    }
  }

  /// Work was put off so that a turn stays short: step `.resume` after what else is due.
  public var hasBacklog: Bool {
    !isStopped
      && (applied.index < raft.commitIndex || keySpace.isApplying
        || reads.isReady(applied: applied.index) || ranges.hasWork || !hashes.isEmpty
        || isWatchBacklogged || isCompactionDue || hasBackupToSend
        || !hashCheck.computations.isEmpty || hasLateRequests)
  }

  /// Says how far this member is, before any answer that shows it. Until it has caught up, the last
  /// process' mark stays: it tells more.
  private mutating func emitAppliedMark() {
    guard applied != lastMarked, catchUp.isComplete else { return }
    lastMarked = applied
    effects.append(.mark(AppliedMark(applied)))
  }

  mutating func stop(_ reason: StopReason) {
    guard !isStopped else { return }
    isStopped = true
    effects.append(.stop(reason))
  }

  private mutating func tick() {
    membership.liveness.update(raft.progress, at: now.instant)
    // Learners catch up, and peers come back, without an event of their own.
    if membership.memberList.version > 0 { membership.isChanged = true }
    stepRaft(.tick)
    campaignEarly()
    isExpiryDue = true
    expireBackups()
    requeueRejected()
    releaseHeldWrites()
    detectStalls()
    tickCatchUp()
    proposeMaintenance()
    tickSnapshot()
    tickBootstrapCheck()
    tickHashCheck()
    tickRollbackDetector()
  }

  /// What every turn ends with. Order: replication leaves before the local disk is asked, and
  /// answers leave last.
  private mutating func finishStep() {
    if !isStopped { continueHashCheck() }
    guard !isStopped else { return }
    applyCommitted()
    guard !isStopped, keySpace.damagedSegment == nil else { return }
    // Behind it: what came in the same turn as the time's end is answered by what it did.
    if isExpiryDue { expireRequests() }
    isExpiryDue = false
    if !keySpace.isApplying { advanceCatchUp() }
    emitAppliedMark()
    advanceMembership()
    dispatchWrites()
    startReadRounds()
    flushLog()
    // In the middle of a long deletion only Raft goes on, so that a leader keeps its office.
    let queued = (pendingWrites.nextNumber, reads.addedCount)
    if !keySpace.isApplying { serveKeySpace() }
    hasLateRequests = queued != (pendingWrites.nextNumber, reads.addedCount)
    if !reply.isEmpty {
      effects.append(.reply(reply))
      reply = reply.nextBatch
    }
    raftFrames.clearCache()
    if membership.isRemoved { stop(.removed) }
  }

  /// Does one turn's share of all that looks at the key space.
  private mutating func serveKeySpace() {
    serveReads()
    continueHashes()
    continueBackups()
    continueCompaction()
    advanceCheckpoint()
    pumpWatches()
  }

  // MARK: - Raft

  /// Steps Raft and carries out what it asks for.
  mutating func stepRaft(_ event: RaftEvent) {
    var raftEffects: [RaftEffect] = []
    raft.step(event, into: &raftEffects)
    perform(raftEffects)
  }

  mutating func perform(_ raftEffects: [RaftEffect]) {
    for effect in raftEffects {
      switch effect {
      case .persist(let request):
        lastPersistRequested = request.sequence
        log.append(
          PersistRequest(
            sequence: request.sequence, hardState: request.hardState,
            entries: configuration.encrypted(request.entries)))
      case .send(let message):
        effects.append(.send(raftFrames.frame(message), to: message.to))
      case .sendAfterPersist(let message):
        let frame = raftFrames.frame(message)
        if lastPersistRequested <= lastPersistCompleted {
          effects.append(.send(frame, to: message.to))
        } else if heldMessages.count < Self.heldMessagesMax {
          heldMessages.append(
            HeldMessage(sequence: lastPersistRequested, peer: message.to, frame: frame))
        }
      case .committed:
        // Applied at the end of the turn, in slices.
        break
      case .roleChanged(let change):
        handleRoleChange(change)
      case .readReady(let context, let index):
        catchUp.recordLeaderIndex(index)
        let index = configuration.wal.plantedBug.is(.readBeforeApplied) ? .zero : index
        if context != CatchUp.context { reads.confirm(context, at: index) }
      case .readFailed(CatchUp.context):
        catchUp.isReadPending = false
      case .readFailed(let context):
        counters.readsRetried += 1
        reads.retry(context)
      case .sendSnapshot(let metadata, let peer):
        reportSnapshotOffer(metadata, to: peer)
      case .installSnapshot(let metadata, let leader):
        startReceivingSnapshot(metadata, from: leader)
      }
    }
  }

  mutating func send(_ frame: PeerFrame, to peer: NodeID) {
    effects.append(.send([frame.encoded()], to: peer))
  }

  private mutating func handleRoleChange(_ change: RoleChange) {
    effects.append(.report(.roleChanged(change)))
    if change.leader != nil, change.leader != counters.lastLeader {
      counters.leaderChanges += 1
      counters.lastLeader = change.leader
    }
    clusterClock = nil
    if configuration.wal.plantedBug.is(.writeProposedAgain) { requeueLost(before: change.term) }
    // What others forwarded was meant for one term of office.
    rejectForwardedWrites()
  }

  private mutating func receive(_ bytes: Bytes, from peer: NodeID) {
    let frame: PeerFrame
    do throws(PeerFrameError) {
      frame = try PeerFrame(decoding: bytes)
    } catch {
      effects.append(.report(.malformedFrame(from: peer, error)))
      return
    }
    guard !membership.peers.removed.contains(peer) else {
      if frame != .removed { send(.removed, to: peer) }
      return
    }
    membership.liveness.received(from: peer)
    switch frame {
    case .raft(let message):
      guard message.from == peer, message.to == configuration.id, fitsLog(message) else { return }
      clearAlarm(forDamaged: peer)
      guard acceptsRaftMessages(from: peer) else {
        sendBootstrapCheck(to: peer)
        return
      }
      // A leader's heartbeat names no more than what this member has told it to be durable.
      if case .heartbeat(let acknowledged, _) = message.body, acknowledged > raft.lastIndex,
        message.term >= raft.term
      {
        return stop(.rolledBack(acknowledged: acknowledged, actual: raft.lastIndex))
      }
      stepRaft(.received(message))
    case .forward(let incarnation, let number, let term, let commands):
      guard forwards.accept(peer, incarnation: incarnation, number: number) else { return }
      handleForwarded(commands, from: peer, in: term)
    case .forwardRejected(let term, let requests):
      for request in requests {
        if let command = pendingWrites.reclaimRejected(request, in: term) {
          proposalQueue.deferUntilTick(command)
        }
      }
    case .fetch(let snapshot, let file, let offset):
      serveFetch(snapshot: snapshot, file: file, offset: offset, to: peer)
    case .chunk(let snapshot, let file, let offset, let total, let bytes):
      receiveChunk(
        SnapshotChunk(snapshot: snapshot, file: file, offset: offset, total: total, bytes: bytes),
        from: peer)
    case .snapshotExpired(let snapshot):
      handleSnapshotExpired(snapshot, from: peer)
    case .bootstrapCheck:
      respondToBootstrapCheck(from: peer)
    case .bootstrapCheckResponse(let isKnown):
      handleBootstrapCheckResponse(from: peer, isKnown: isKnown)
    case .memberList(let memberList): adoptMemberList(from: memberList)
    case .watermarks(let watermark, let startup, let ownWatermark):
      clearAlarm(forDamaged: peer)
      receive(watermark, startup: startup, own: ownWatermark, from: peer)
    case .damaged: raiseAlarm(forDamaged: peer)
    case .hashRequest(let point): receiveHashRequest(point, from: peer)
    case .hashResponse(let point, let hash): receive(hash: hash, at: point, from: peer)
    case .ping(let number): send(.pong(number), to: peer)
    case .pong(let number): receivePong(number, from: peer)
    case .removed: membership.isRemoved = true
    }
  }

  /// No entry may be longer than what the log can hold: such a peer is set up otherwise.
  private func fitsLog(_ message: Message) -> Bool {
    guard case .append(_, let entries, _) = message.body else { return true }
    let bytesMax = log.configuration.entryBytesMax - Encryption.overheadBytesMax
    return entries.allSatisfy { $0.payload.count <= bytesMax }
  }

  // MARK: - The log

  /// Hands out the next write to the log, if none is under way.
  mutating func flushLog() {
    guard !log.isWriting else { return }
    do throws(WALError) {
      guard var operations = try log.flush() else { return }
      operations.append(LogEnd.update(to: log.end))
      submit(operations, .log)
      prepareSpare()
    } catch {
      preconditionFailure("a member whose log failed has stopped")
    }
  }

  /// Asks for the next piece of a spare segment, if one is needed.
  private mutating func prepareSpare() {
    if let operations = log.prepareSpare() { submit(operations, .spare) }
  }

  mutating func submit(_ operations: [DiskOperation], _ purpose: DiskQueue.Purpose) {
    effects.append(.disk(operations, diskQueue.begin(purpose)))
  }

  private mutating func diskCompleted(_ token: DiskToken) {
    switch diskQueue.end(token) {
    case .log:
      rollbackDetector.durableTerm = log.hardState.term
      if let sequence = log.completed() {
        lastPersistCompleted = sequence
        sendHeldMessages()
        stepRaft(.persisted(sequence))
      }
    case .spare:
      log.sparePrepared()
      prepareSpare()
    case .checkpoint: handleCheckpointWrite()
    case .snapshotSegment: snapshotSegmentWritten()
    case .snapshotManifest: snapshotManifestWritten()
    case .housekeeping: break
    }
  }

  private mutating func sendHeldMessages() {
    while let message = heldMessages.first, message.sequence <= lastPersistCompleted {
      _ = heldMessages.popFirst()
      effects.append(.send(message.frame, to: message.peer))
    }
  }
}

/// What the disk was asked for and has not answered, in order.
struct DiskQueue {
  enum Purpose {
    case log
    case spare
    case checkpoint
    case snapshotSegment
    case snapshotManifest
    /// Segments put aside, files removed: nothing waits for it.
    case housekeeping
  }

  private var outstanding = Deque<(token: DiskToken, purpose: Purpose)>()
  private var next: UInt64 = 1

  var oldest: DiskToken? { outstanding.first?.token }

  mutating func begin(_ purpose: Purpose) -> DiskToken {
    let token = DiskToken(next)
    next += 1
    outstanding.append((token, purpose))
    return token
  }

  /// Traps where the disk answers out of order or twice.
  mutating func end(_ token: DiskToken) -> Purpose {
    guard let first = outstanding.popFirst(), first.token == token else {
      preconditionFailure("submissions complete in order")
    }
    return first.purpose
  }
}

/// Counters for metrics.
struct MemberCounters {
  var leaderChanges: UInt64 = 0
  var lastLeader: NodeID?
  var proposalsCommitted: UInt64 = 0
  var proposalsApplied: UInt64 = 0
  var proposalsFailed: UInt64 = 0
  var readsFailed: UInt64 = 0
  var ranges: UInt64 = 0
  var rangesServed: UInt64 = 0
  var readOnlyTransactions: UInt64 = 0
  var readsRetried: UInt64 = 0
  var watchEvents: UInt64 = 0
}
