import Base
import EtcdAPI
import KVStore
import Raft
import WAL

/// Writes that no log entry carries yet.
struct GatheredWrites {
  private(set) var commands: [Command] = []
  private(set) var bytes = 0
  /// When the oldest came.
  private(set) var since: Instant?
  /// Came back unproposed; they wait for the next tick, so that two members without a leader do not
  /// pass them to and fro.
  private var aside: [Command] = []
  /// The time for which the shell was last asked to wake the member.
  var wake: Instant?

  /// A batch begins with room for as many commands as the one before it had, up to this number.
  private static let keptRoom = 256

  var isEmpty: Bool { commands.isEmpty }

  /// What a command takes in an entry, about.
  static func size(_ command: Command) -> Int {
    // The leader adds a whole roster to a change of members, so no batch holds many.
    command.body.count + (command.kind == .memberChange ? 256 << 10 : 64)
  }

  mutating func add(_ command: consuming Command, at instant: Instant) {
    if since == nil { since = instant }
    bytes += Self.size(command)
    commands.append(command)
  }

  mutating func putAside(_ command: Command) {
    aside.append(command)
  }

  mutating func returnAside(at instant: Instant) {
    for command in aside { add(command, at: instant) }
    aside.removeAll()
  }

  /// The oldest commands, up to `bytesMax` but at least one.
  func prefix(bytesMax: Int) -> [Command] {
    guard bytes > bytesMax else { return commands }
    var count = 0
    var taken = 0
    for command in commands {
      taken += Self.size(command)
      if count > 0, taken > bytesMax { break }
      count += 1
    }
    return Array(commands.prefix(count))
  }

  mutating func removeFirst(_ count: Int) {
    for index in 0..<count { bytes -= Self.size(commands[index]) }
    // The caller still holds the array, which a removal in place would copy first.
    commands = Array(commands.dropFirst(count))
    commands.reserveCapacity(min(count, Self.keptRoom))
    if commands.isEmpty { since = nil }
  }

  mutating func removeAll(where isRemoved: (Command) -> Bool) {
    aside.removeAll(where: isRemoved)
    commands.removeAll(where: isRemoved)
    bytes = commands.reduce(0) { $0 + Self.size($1) }
    if commands.isEmpty { since = nil }
  }
}

/// Frames of forwarded writes: those that this member sends, and the last one taken of each peer.
struct ForwardLedger {
  private let life: UInt64
  private var lastNumber: UInt64 = 0
  private var taken: [NodeID: (life: UInt64, number: UInt64)] = [:]

  /// `life`: a random number, another one at every start.
  init(life: UInt64) {
    self.life = life
  }

  mutating func frame(_ commands: [Command], in term: Term) -> PeerFrame {
    lastNumber += 1
    return .forward(life: life, number: lastNumber, term: term, commands: commands)
  }

  /// False where the frame was taken before: a repeated frame must not repeat its writes.
  mutating func take(_ peer: NodeID, life: UInt64, number: UInt64) -> Bool {
    if let last = taken[peer], last.life == life, number <= last.number { return false }
    taken[peer] = (life, number)
    return true
  }
}

extension StoreMember {
  /// While a write to the log is under way commands gather, up to this size or age: then they are
  /// proposed all the same, for replication does not wait for the local disk.
  private static let gatheredBytesWaiting = 64 << 10
  private static let gatheredTimeWaiting: Duration = .milliseconds(2)

  /// Queues a checked write of a client.
  mutating func propose(
    _ kind: Command.Kind, _ body: Bytes, _ identity: ClientIdentity?,
    for client: PendingWrites.Client
  ) {
    let number = pending.add(client, deadline: requestDeadline)
    let command = Command(
      kind: kind, origin: configuration.id, request: number, identity: identity, body: body)
    if kind == .auth || (identity?.user != nil && !keySpace.isAuthUsed) {
      return admit(
        HeldWrite(command: command, until: now.instant + configuration.electionTimeout * 3))
    }
    gathered.add(command, at: now.instant)
  }

  /// Whether a further request is one too many.
  var isFull: Bool {
    pending.count + reads.count + ranges.count + hashes.count + catchUp.count
      >= configuration.limits.requestsPendingMax
      || gathered.bytes >= configuration.limits.gatheredBytesMax
  }

  /// Proposes what gathered, or forwards it to the leader.
  mutating func dispatchWrites() {
    guard !gathered.isEmpty else { return }
    if raft.role == .leader {
      guard clock != nil else { return }
      if isProposalDue { proposeGathered() } else { wakeWhenDue() }
    } else if let leader = raft.leader {
      forwardGathered(to: leader)
    }
  }

  private var isProposalDue: Bool {
    guard log.isWriting, let since = gathered.since else { return true }
    return gathered.bytes >= Self.gatheredBytesWaiting
      || now.instant - since >= Self.gatheredTimeWaiting
  }

  /// Without this a slow disk would hold a lone write back until the next tick.
  private mutating func wakeWhenDue() {
    guard let since = gathered.since else { return }
    if let wake = gathered.wake, wake > now.instant { return }
    let due = since + Self.gatheredTimeWaiting
    gathered.wake = due
    effects.append(.wake(at: due))
  }

  private mutating func proposeGathered() {
    while !gathered.isEmpty {
      var commands = gathered.prefix(bytesMax: configuration.limits.batchBytesMax)
      let count = commands.count
      if commands.contains(where: { $0.kind.format > 1 }) {
        commands = commands.compactMap { vetted($0) }
      }
      guard proposeBatch(commands) else { return }
      gathered.removeFirst(count)
    }
  }

  /// Proposes one batch, stamped with cluster time; false where Raft takes none now.
  mutating func proposeBatch(_ commands: [Command]) -> Bool {
    guard let milliseconds = clock?.milliseconds(at: leaseClock.now) else { return false }
    let batch = CommandBatch(
      clusterMilliseconds: milliseconds, wallTime: now.wall, commands: usingReserve(commands))
    var buffer = ByteBuffer(
      capacity: commands.reduce(32) { $0 + GatheredWrites.size($1) })
    batch.encode(into: &buffer)
    var list: [RaftEffect] = []
    do throws(ProposalError) {
      _ = try raft.propose(buffer.take(), into: &list)
    } catch {
      switch error {
      // Too much is under way, or another leads soon: the commands wait.
      case .full, .transferring, .configurationPending, .notLeader: return false
      }
    }
    for index in commands.indices where commands[index].origin == configuration.id {
      pending.setSent(commands[index], in: raft.term)
    }
    perform(list)
    return true
  }

  private mutating func forwardGathered(to leader: NodeID) {
    while !gathered.isEmpty {
      let commands = gathered.prefix(bytesMax: configuration.limits.batchBytesMax)
      for index in commands.indices { pending.setSent(commands[index], in: raft.term) }
      send(forwards.frame(commands, in: raft.term), to: leader)
      gathered.removeFirst(commands.count)
    }
  }

  // MARK: - Others' writes

  /// Takes a follower's writes, if this member leads in the term that they are meant for and has
  /// room for them.
  mutating func takeForwarded(_ commands: [Command], from peer: NodeID, in term: Term) {
    let isAllOwn = commands.allSatisfy { $0.origin == peer }
    let own = isAllOwn ? commands : commands.filter { $0.origin == peer }
    guard raft.role == .leader, raft.term == term,
      gathered.bytes < configuration.limits.gatheredBytesMax
    else {
      refuse(own.map(\.request), of: term, to: peer)
      return
    }
    for command in own { gathered.add(command, at: now.instant) }
    foreignTerm = term
  }

  /// What others forwarded and this member did not propose in its term of office goes back.
  mutating func refuseForeignWrites() {
    let id = configuration.id
    let foreign = gathered.commands.filter { $0.origin != id }
    guard !foreign.isEmpty else { return }
    gathered.removeAll { $0.origin != id }
    for peer in Set(foreign.map(\.origin)).sorted() {
      refuse(foreign.filter { $0.origin == peer }.map(\.request), of: foreignTerm, to: peer)
    }
  }

  private mutating func refuse(_ requests: [UInt64], of term: Term, to peer: NodeID) {
    guard !requests.isEmpty else { return }
    send(PeerFrame.refused(term: term, requests: requests), to: peer)
  }

  /// What was sent in an earlier term and did not reach the log never will: it is proposed anew.
  mutating func returnLost(before term: Term) {
    for command in pending.takeLost(before: term) { gathered.add(command, at: now.instant) }
  }

  mutating func returnRefused() {
    gathered.returnAside(at: now.instant)
  }

  // MARK: - Time

  /// Ends what waited too long. A write may still be applied later: its outcome is unknown, so it
  /// is never begun again here.
  mutating func expireRequests() {
    var isAnyExpired = false
    while let write = pending.removeExpired(at: now.instant) {
      isAnyExpired = true
      counters.proposalsFailed += 1
      end(write.client, .timedOut)
    }
    if isAnyExpired {
      let id = configuration.id
      let live = pending.first
      gathered.removeAll { $0.origin == id && $0.request < live }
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
  mutating func end(_ client: PendingWrites.Client, _ status: EtcdStatus) {
    switch client {
    case .unary(let origin), .memberChange(let origin, _), .authenticate(let origin, _):
      reply.items.append(.end(origin, status))
    case .overQuota(let refused): end(refused, status)
    case .lock(let origin): failLockCall(origin, status)
    case .keepAlive(let origin): endKeepAlive(origin, status)
    case .own: break
    }
  }
}
