import Base
import EtcdAPI
import KVStore
import Raft
import WAL

extension StoreMember {
  /// Queues a validated write for proposal.
  mutating func propose(
    _ kind: KVCommand.Kind, _ body: Bytes, _ identity: ClientIdentity?,
    for client: PendingWrites.Requester
  ) {
    let number = pendingWrites.add(client, deadline: requestDeadline)
    let command = KVCommand(
      kind: kind, origin: configuration.id, request: number, identity: identity, body: body)
    if kind == .auth || (identity?.user != nil && !keySpace.isAuthUsed) {
      return enqueueIfFormatSupported(
        WriteAwaitingFormatCheck(
          command: command, until: now.instant + configuration.electionTimeout * 3))
    }
    proposalQueue.add(command, at: now.instant)
  }

  /// Whether the limit on pending requests or queued bytes is reached.
  var isFull: Bool {
    pendingWrites.count + reads.count + ranges.count + hashes.count + catchUp.count
      >= configuration.limits.requestsPendingMax
      || proposalQueue.bytes >= configuration.limits.queuedWriteBytesMax
  }

  mutating func proposeOrForwardWrites() {
    guard !proposalQueue.isEmpty else { return }
    if raft.role == .leader {
      guard clusterClock != nil else { return }
      let waits = proposalQueue.waitsForMoreWrites(
        isLogWriting: log.isWriting, isLastBatchCommitted: raft.commitIndex == raft.lastIndex,
        at: now.instant, into: &output)
      if !waits { proposeQueuedWrites() }
    } else if let leader = raft.leader {
      forwardQueuedWrites(to: leader)
    }
  }

  private mutating func proposeQueuedWrites() {
    while !proposalQueue.isEmpty {
      var commands = proposalQueue.oldestCommands(bytesMax: configuration.limits.batchBytesMax)
      let count = commands.count
      if commands.contains(where: { $0.kind.format > 1 }) {
        commands = commands.compactMap { validatedForProposal($0) }
      }
      guard proposeBatch(commands) else { return }
      proposalQueue.removeFirst(count)
    }
  }

  /// Proposes one batch, stamped with the cluster time. Returns false if Raft does not accept it
  /// now.
  mutating func proposeBatch(_ commands: [KVCommand]) -> Bool {
    guard let milliseconds = clusterClock?.milliseconds(at: leaseClock.now) else { return false }
    let batch = CommandBatch(
      clusterMilliseconds: milliseconds, wallTime: now.wall,
      commands: suspendingAlarmForReservedSpace(commands))
    var buffer = ByteBuffer(capacity: commands.reduce(32) { $0 + ProposalQueue.estimatedSize($1) })
    batch.encode(into: &buffer)
    var raftEffects: [RaftEffect] = []
    do throws(ProposalError) { _ = try raft.propose(buffer.take(), into: &raftEffects) } catch {
      switch error {
      // Too much is uncommitted, or leadership is changing, so the commands stay queued.
      case .tooManyUncommittedBytes, .transferring, .configurationPending, .notLeader: return false
      }
    }
    for index in commands.indices where commands[index].origin == configuration.id {
      pendingWrites.setSent(commands[index], in: raft.term)
    }
    perform(raftEffects)
    return true
  }

  private mutating func forwardQueuedWrites(to leader: NodeID) {
    while !proposalQueue.isEmpty {
      let commands = proposalQueue.oldestCommands(bytesMax: configuration.limits.batchBytesMax)
      for index in commands.indices { pendingWrites.setSent(commands[index], in: raft.term) }
      output.send(forwards.makeForwardFrame(commands, in: raft.term), to: leader)
      proposalQueue.removeFirst(commands.count)
    }
  }

  // MARK: - Forwarded writes

  /// Queues a follower's writes if this member is the leader in their term and has capacity.
  /// Otherwise rejects them.
  mutating func handleForwardedWrites(_ commands: [KVCommand], from peer: NodeID, in term: Term) {
    let areAllFromPeer = commands.allSatisfy { $0.origin == peer }
    let fromPeer = areAllFromPeer ? commands : commands.filter { $0.origin == peer }
    guard raft.role == .leader, raft.term == term,
      proposalQueue.bytes < configuration.limits.queuedWriteBytesMax
    else {
      guard !fromPeer.isEmpty else { return }
      return output.send(.forwardRejected(term: term, requests: fromPeer.map(\.request)), to: peer)
    }
    proposalQueue.addForwarded(fromPeer, in: term, at: now.instant)
  }

  /// Requeues the writes of earlier terms that are not in the log, because they can never be
  /// committed.
  mutating func requeueLostWrites(before term: Term) {
    for command in pendingWrites.takeUnconfirmedCommands(before: term) {
      proposalQueue.add(command, at: now.instant)
    }
  }

  // MARK: - Timeouts

  /// Fails the requests that have timed out. A write may still be applied later, so it is never
  /// resent.
  mutating func expireRequests() {
    var isAnyExpired = false
    while let write = pendingWrites.removeExpired(at: now.instant) {
      isAnyExpired = true
      counters.proposalsFailed += 1
      endCall(write.requester, .timedOut)
    }
    if isAnyExpired {
      let id = configuration.id
      let firstPending = pendingWrites.first
      proposalQueue.removeAll { $0.origin == id && $0.request < firstPending }
    }
    for read in reads.removeExpired(at: now.instant) {
      failTimedOutRead(read)
    }
  }

  mutating func failTimedOutRead(_ read: WaitingRead) {
    counters.readsFailed += 1
    if case .lockQueue = read.query { return failLockCall(read.origin, .timedOut) }
    output.endCall(read.origin, .timedOut)
  }

  mutating func endCall(_ client: PendingWrites.Requester, _ status: EtcdStatus) {
    switch client {
    case .unary(let origin), .memberChange(let origin, _), .authenticate(let origin, _):
      output.endCall(origin, status)
    case .overQuota(let inner): endCall(inner, status)
    case .lock(let origin): failLockCall(origin, status)
    case .keepAlive(let origin): keepAlives.end(origin, status, into: &output)
    case .system: break
    }
  }
}
