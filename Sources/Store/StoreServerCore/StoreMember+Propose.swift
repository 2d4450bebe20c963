import Base
import EtcdAPI
import KVStore
import Raft
import WAL

/// The writes that wait to be proposed in a log entry.
struct ProposalQueue {
  private(set) var commands: [KVCommand] = []
  private(set) var bytes = 0
  /// When the oldest command arrived.
  private(set) var since: Instant?
  /// The commands that a leader rejected. They wait for the next tick, so that two members without
  /// a leader do not keep forwarding them to each other.
  private var deferred: [KVCommand] = []
  /// The time of the last requested wake-up.
  var wakeTime: Instant?

  /// The maximum capacity reserved for the next batch, based on the previous one's size.
  private static let reservedCapacityMax = 256

  var isEmpty: Bool { commands.isEmpty }

  /// Returns the approximate size of a command in a log entry.
  static func size(_ command: KVCommand) -> Int {
    // The leader adds the full member list to a membership change, so a batch may hold only a few.
    command.body.count + (command.kind == .memberChange ? 256 << 10 : 64)
  }

  mutating func add(_ command: consuming KVCommand, at instant: Instant) {
    if since == nil { since = instant }
    bytes += Self.size(command)
    commands.append(command)
  }

  mutating func deferUntilTick(_ command: KVCommand) {
    deferred.append(command)
  }

  mutating func requeueDeferred(at instant: Instant) {
    for command in deferred { add(command, at: instant) }
    deferred.removeAll()
  }

  /// Returns the oldest commands that fit in `bytesMax`, but at least one.
  func prefix(bytesMax: Int) -> [KVCommand] {
    guard bytes > bytesMax else { return commands }
    var count = 0
    var total = 0
    for command in commands {
      total += Self.size(command)
      if count > 0, total > bytesMax { break }
      count += 1
    }
    return Array(commands.prefix(count))
  }

  mutating func removeFirst(_ count: Int) {
    for index in 0..<count { bytes -= Self.size(commands[index]) }
    // The caller still holds the array, which a removal in place would copy first.
    commands = Array(commands.dropFirst(count))
    commands.reserveCapacity(min(count, Self.reservedCapacityMax))
    if commands.isEmpty { since = nil }
  }

  mutating func removeAll(where isRemoved: (KVCommand) -> Bool) {
    deferred.removeAll(where: isRemoved)
    commands.removeAll(where: isRemoved)
    bytes = commands.reduce(0) { $0 + Self.size($1) }
    if commands.isEmpty { since = nil }
  }
}

/// Numbers the forward frames that this member sends, and detects duplicates among those that it
/// receives.
struct ForwardTracker {
  private let incarnation: UInt64
  private var lastNumber: UInt64 = 0
  private var lastAccepted: [NodeID: (life: UInt64, number: UInt64)] = [:]

  /// `incarnation` is a random number that differs at each start.
  init(incarnation: UInt64) {
    self.incarnation = incarnation
  }

  mutating func frame(_ commands: [KVCommand], in term: Term) -> PeerFrame {
    lastNumber += 1
    return .forward(incarnation: incarnation, number: lastNumber, term: term, commands: commands)
  }

  /// Returns false if the frame is a duplicate, whose writes must not be proposed again.
  mutating func accept(_ peer: NodeID, incarnation: UInt64, number: UInt64) -> Bool {
    if let last = lastAccepted[peer], last.life == incarnation, number <= last.number {
      return false
    }
    lastAccepted[peer] = (incarnation, number)
    return true
  }
}

extension StoreMember {
  /// While the log is being written, commands are batched up to this size or delay. They are then
  /// proposed anyway, because replication does not wait for the local disk.
  private static let batchingBytesMax = 64 << 10
  private static let batchingDelayMax: Duration = .milliseconds(2)

  /// Queues a validated write for proposal.
  mutating func propose(
    _ kind: KVCommand.Kind, _ body: Bytes, _ identity: ClientIdentity?,
    for client: PendingWrites.Client
  ) {
    let number = pendingWrites.add(client, deadline: requestDeadline)
    let command = KVCommand(
      kind: kind, origin: configuration.id, request: number, identity: identity, body: body)
    if kind == .auth || (identity?.user != nil && !keySpace.isAuthUsed) {
      return enqueueIfSupported(
        HeldWrite(command: command, until: now.instant + configuration.electionTimeout * 3))
    }
    proposalQueue.add(command, at: now.instant)
  }

  /// Whether the limit on pending requests or queued bytes is reached.
  var isFull: Bool {
    pendingWrites.count + reads.count + ranges.count + hashes.count + catchUp.count
      >= configuration.limits.requestsPendingMax
      || proposalQueue.bytes >= configuration.limits.queuedWriteBytesMax
  }

  /// Proposes the queued writes, or forwards them to the leader.
  mutating func dispatchWrites() {
    guard !proposalQueue.isEmpty else { return }
    if raft.role == .leader {
      guard clusterClock != nil else { return }
      if isProposalDue { proposeQueued() } else { wakeWhenDue() }
    } else if let leader = raft.leader {
      forwardQueued(to: leader)
    }
  }

  private var isProposalDue: Bool {
    guard log.isWriting, let since = proposalQueue.since else { return true }
    return proposalQueue.bytes >= Self.batchingBytesMax
      || now.instant - since >= Self.batchingDelayMax
  }

  /// Schedules a wake-up, because a slow disk would otherwise delay a single write until the next
  /// tick.
  private mutating func wakeWhenDue() {
    guard let since = proposalQueue.since else { return }
    if let wakeTime = proposalQueue.wakeTime, wakeTime > now.instant { return }
    let due = since + Self.batchingDelayMax
    proposalQueue.wakeTime = due
    output.emit(.wake(at: due))
  }

  private mutating func proposeQueued() {
    while !proposalQueue.isEmpty {
      var commands = proposalQueue.prefix(bytesMax: configuration.limits.batchBytesMax)
      let count = commands.count
      if commands.contains(where: { $0.kind.format > 1 }) {
        commands = commands.compactMap { validated($0) }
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
      clusterMilliseconds: milliseconds, wallTime: now.wall, commands: usingReserve(commands))
    var buffer = ByteBuffer(
      capacity: commands.reduce(32) { $0 + ProposalQueue.size($1) })
    batch.encode(into: &buffer)
    var raftEffects: [RaftEffect] = []
    do throws(ProposalError) {
      _ = try raft.propose(buffer.take(), into: &raftEffects)
    } catch {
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

  private mutating func forwardQueued(to leader: NodeID) {
    while !proposalQueue.isEmpty {
      let commands = proposalQueue.prefix(bytesMax: configuration.limits.batchBytesMax)
      for index in commands.indices { pendingWrites.setSent(commands[index], in: raft.term) }
      output.send(forwards.frame(commands, in: raft.term), to: leader)
      proposalQueue.removeFirst(commands.count)
    }
  }

  // MARK: - Forwarded writes

  /// Queues a follower's writes if this member is the leader in their term and has capacity.
  /// Otherwise rejects them.
  mutating func handleForwarded(_ commands: [KVCommand], from peer: NodeID, in term: Term) {
    let areAllFromPeer = commands.allSatisfy { $0.origin == peer }
    let fromPeer = areAllFromPeer ? commands : commands.filter { $0.origin == peer }
    guard raft.role == .leader, raft.term == term,
      proposalQueue.bytes < configuration.limits.queuedWriteBytesMax
    else {
      sendRejection(fromPeer.map(\.request), of: term, to: peer)
      return
    }
    for command in fromPeer { proposalQueue.add(command, at: now.instant) }
    forwardedTerm = term
  }

  /// Rejects the forwarded writes that this member did not propose while it was the leader.
  mutating func rejectForwardedWrites() {
    let id = configuration.id
    let forwarded = proposalQueue.commands.filter { $0.origin != id }
    guard !forwarded.isEmpty else { return }
    proposalQueue.removeAll { $0.origin != id }
    for peer in Set(forwarded.map(\.origin)).sorted() {
      sendRejection(
        forwarded.filter { $0.origin == peer }.map(\.request), of: forwardedTerm, to: peer)
    }
  }

  private mutating func sendRejection(_ requests: [UInt64], of term: Term, to peer: NodeID) {
    guard !requests.isEmpty else { return }
    output.send(.forwardRejected(term: term, requests: requests), to: peer)
  }

  /// Requeues the writes of earlier terms that are not in the log, because they can never be
  /// committed.
  mutating func requeueLost(before term: Term) {
    for command in pendingWrites.reclaimLost(before: term) {
      proposalQueue.add(command, at: now.instant)
    }
  }

  mutating func requeueRejected() {
    proposalQueue.requeueDeferred(at: now.instant)
  }

  // MARK: - Timeouts

  /// Fails the requests that have timed out. A write may still be applied later, so it is never
  /// resent.
  mutating func expireRequests() {
    var isAnyExpired = false
    while let write = pendingWrites.removeExpired(at: now.instant) {
      isAnyExpired = true
      counters.proposalsFailed += 1
      endCall(write.client, .timedOut)
    }
    if isAnyExpired {
      let id = configuration.id
      let firstPending = pendingWrites.first
      proposalQueue.removeAll { $0.origin == id && $0.request < firstPending }
    }
    for read in reads.removeExpired(at: now.instant) {
      expire(read)
    }
  }

  mutating func expire(_ read: WaitingRead) {
    counters.readsFailed += 1
    if case .lockQueue = read.query { return failLockCall(read.origin, .timedOut) }
    output.end(read.origin, .timedOut)
  }

  mutating func endCall(_ client: PendingWrites.Client, _ status: EtcdStatus) {
    switch client {
    case .unary(let origin), .memberChange(let origin, _), .authenticate(let origin, _):
      output.end(origin, status)
    case .overQuota(let inner): endCall(inner, status)
    case .lock(let origin): failLockCall(origin, status)
    case .keepAlive(let origin): endKeepAlive(origin, status)
    case .system: break
    }
  }
}
