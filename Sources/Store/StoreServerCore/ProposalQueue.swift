import Base
import KVStore
import Raft

/// The writes that wait to be proposed in a log entry.
struct ProposalQueue {
  private var commands: [KVCommand] = []
  private(set) var bytes = 0
  /// When the oldest command arrived.
  private var since: Instant?
  /// The commands that a leader rejected. They wait for the next tick, so that two members without
  /// a leader do not keep forwarding them to each other.
  private var deferred: [KVCommand] = []
  /// The term for which the queued writes of other members were forwarded.
  private var forwardedTerm = Term.zero
  private var wakeTime: Instant?
  private var groupCommit = GroupCommit()

  /// The maximum capacity reserved for the next batch, based on the previous one's size.
  private static let reservedCapacityMax = 256

  var isEmpty: Bool { commands.isEmpty }

  /// Returns the approximate size of a command in a log entry.
  static func estimatedSize(_ command: KVCommand) -> Int {
    // The leader adds the full member list to a membership change, so a batch may hold only a few.
    command.body.count + (command.kind == .memberChange ? 256 << 10 : 64)
  }

  mutating func add(_ command: consuming KVCommand, at instant: Instant) {
    if since == nil { since = instant }
    bytes += Self.estimatedSize(command)
    commands.append(command)
  }

  mutating func addForwarded(_ commands: [KVCommand], in term: Term, at instant: Instant) {
    for command in commands { add(command, at: instant) }
    forwardedTerm = term
  }

  /// Rejects the forwarded writes that member `id` did not propose while it was the leader.
  mutating func rejectForwarded(to id: NodeID, into output: inout MemberStepOutput) {
    let forwarded = commands.filter { $0.origin != id }
    guard !forwarded.isEmpty else { return }
    removeAll { $0.origin != id }
    for peer in Set(forwarded.map(\.origin)).sorted() {
      let requests = forwarded.filter { $0.origin == peer }.map(\.request)
      output.send(.forwardRejected(term: forwardedTerm, requests: requests), to: peer)
    }
  }

  /// Returns whether the commands wait for more; see `GroupCommit`. If so, it schedules a wake-up,
  /// because they would otherwise wait until the next tick.
  mutating func waitsForMoreWrites(
    isLogWriting: Bool, isLastBatchCommitted: Bool, at now: Instant,
    into output: inout MemberStepOutput
  ) -> Bool {
    guard let since,
      let due = groupCommit.deadline(
        for: GroupCommit.Queue(count: commands.count, bytes: bytes, since: since),
        isLogWriting: isLogWriting, isLastBatchCommitted: isLastBatchCommitted, at: now)
    else {
      groupCommit.recordBatch(of: commands.count, at: now)
      return false
    }
    if let wakeTime, wakeTime > now, wakeTime <= due { return true }
    wakeTime = due
    output.emit(.wake(at: due))
    return true
  }

  mutating func deferUntilTick(_ command: KVCommand) {
    deferred.append(command)
  }

  mutating func requeueDeferred(at instant: Instant) {
    for command in deferred { add(command, at: instant) }
    deferred.removeAll()
  }

  /// Returns the oldest commands that fit in `bytesMax`, but at least one.
  func oldestCommands(bytesMax: Int) -> [KVCommand] {
    guard bytes > bytesMax else { return commands }
    var count = 0
    var total = 0
    for command in commands {
      total += Self.estimatedSize(command)
      if count > 0, total > bytesMax { break }
      count += 1
    }
    return Array(commands.prefix(count))
  }

  mutating func removeFirst(_ count: Int) {
    for index in 0..<count { bytes -= Self.estimatedSize(commands[index]) }
    // Build a new array, because the caller holds the old one and a removal would copy all of it.
    commands = Array(commands.dropFirst(count))
    commands.reserveCapacity(min(count, Self.reservedCapacityMax))
    if commands.isEmpty { since = nil }
  }

  mutating func removeAll(where isRemoved: (KVCommand) -> Bool) {
    deferred.removeAll(where: isRemoved)
    commands.removeAll(where: isRemoved)
    bytes = commands.reduce(0) { $0 + Self.estimatedSize($1) }
    if commands.isEmpty { since = nil }
  }
}
