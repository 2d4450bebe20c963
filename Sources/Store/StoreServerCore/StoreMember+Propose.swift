import Base
import EtcdAPI
import KVStore
import Raft
import WAL

/// Writes that no log entry carries yet.
struct ProposalQueue {
  private(set) var commands: [KVCommand] = []
  private(set) var bytes = 0
  /// When the oldest came.
  private(set) var since: Instant?
  /// Came back unproposed; they wait for the next tick, so that two members without a leader do not
  /// pass them to and fro.
  private var deferred: [KVCommand] = []
  /// The time for which the shell was last asked to wake the member.
  var wakeTime: Instant?

  /// A batch begins with room for as many commands as the one before it had, up to this number.
  private static let reservedCapacityMax = 256

  var isEmpty: Bool { commands.isEmpty }

  /// What a command takes in an entry, about.
  static func size(_ command: KVCommand) -> Int {
    // The leader adds a whole roster to a change of members, so no batch holds many.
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

  /// The oldest commands, up to `bytesMax` but at least one.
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

/// Frames of forwarded writes: those that this member sends, and the last one taken of each peer.
struct ForwardTracker {
  private let incarnation: UInt64
  private var lastNumber: UInt64 = 0
  private var lastAccepted: [NodeID: (life: UInt64, number: UInt64)] = [:]

  /// `incarnation`: a random number, another one at every start.
  init(incarnation: UInt64) {
    self.incarnation = incarnation
  }

  mutating func frame(_ commands: [KVCommand], in term: Term) -> PeerFrame {
    lastNumber += 1
    return .forward(incarnation: incarnation, number: lastNumber, term: term, commands: commands)
  }

  /// False where the frame was taken before: a repeated frame must not repeat its writes.
  mutating func accept(_ peer: NodeID, incarnation: UInt64, number: UInt64) -> Bool {
    if let last = lastAccepted[peer], last.life == incarnation, number <= last.number {
      return false
    }
    lastAccepted[peer] = (incarnation, number)
    return true
  }
}

extension StoreMember {
  /// While a write to the log is under way commands gather, up to this size or age: then they are
  /// proposed all the same, for replication does not wait for the local disk.
  private static let batchingBytesMax = 64 << 10
  private static let batchingDelayMax: Duration = .milliseconds(2)

  /// Queues a checked write of a client.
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

  /// Whether a further request is one too many.
  var isFull: Bool {
    pendingWrites.count + reads.count + ranges.count + hashes.count + catchUp.count
      >= configuration.limits.requestsPendingMax
      || proposalQueue.bytes >= configuration.limits.queuedWriteBytesMax
  }

  /// Proposes what gathered, or forwards it to the leader.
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

  /// Without this a slow disk would hold a lone write back until the next tick.
  private mutating func wakeWhenDue() {
    guard let since = proposalQueue.since else { return }
    if let wakeTime = proposalQueue.wakeTime, wakeTime > now.instant { return }
    let due = since + Self.batchingDelayMax
    proposalQueue.wakeTime = due
    effects.append(.wake(at: due))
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

  /// Proposes one batch, stamped with cluster time; false where Raft takes none now.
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
      // Too much is under way, or another leads soon: the commands wait.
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
      send(forwards.frame(commands, in: raft.term), to: leader)
      proposalQueue.removeFirst(commands.count)
    }
  }

  // MARK: - Others' writes

  /// Takes a follower's writes, if this member leads in the term that they are meant for and has
  /// room for them.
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

  /// What others forwarded and this member did not propose in its term of office goes back.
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
    send(PeerFrame.forwardRejected(term: term, requests: requests), to: peer)
  }

  /// What was sent in an earlier term and did not reach the log never will: it is proposed anew.
  mutating func requeueLost(before term: Term) {
    for command in pendingWrites.reclaimLost(before: term) {
      proposalQueue.add(command, at: now.instant)
    }
  }

  mutating func requeueRejected() {
    proposalQueue.requeueDeferred(at: now.instant)
  }

  // MARK: - Time

  /// Ends what waited too long. A write may still be applied later: its outcome is unknown, so it
  /// is never begun again here.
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
    reply.items.append(.end(read.origin, .timedOut))
  }

  /// Ends a client's call, or its stream, with a status.
  mutating func endCall(_ client: PendingWrites.Client, _ status: EtcdStatus) {
    switch client {
    case .unary(let origin), .memberChange(let origin, _), .authenticate(let origin, _):
      reply.items.append(.end(origin, status))
    case .overQuota(let inner): endCall(inner, status)
    case .lock(let origin): failLockCall(origin, status)
    case .keepAlive(let origin): endKeepAlive(origin, status)
    case .system: break
    }
  }
}
