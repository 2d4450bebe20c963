import Base
import Raft
import Testing

/// A seeded run of several nodes over a faulty network that checks Raft's safety properties (Raft
/// Figure 3). Messages are lost, duplicated and reordered more than on real connections. Nodes
/// crash at any step and restart from their durable state.
struct RaftFaultRun {
  /// A bug in the code that applies the effects. The property checks must detect it.
  enum InjectedBug: CaseIterable {
    case none
    /// Votes and append acknowledgements are sent before they are durable.
    case sendsBeforeStored
    /// A restart loses the term and the vote.
    case hardStateForgotten
    /// A restart loses the newest durable entry.
    case lastEntryLost
    /// A rejected vote counts as granted.
    case votesForged
    /// A rejected append counts as accepted.
    case appendsForged
    /// A lost heartbeat counts as acknowledged.
    case readsForged
    /// A disk write counts as complete when it starts.
    case storesForged
  }

  var cluster: TestCluster
  var random: PRNG
  let injectedBug: InjectedBug
  let faultRate: Probability
  /// The duration of a partition, in steps.
  let partitionSteps: Int
  var violations: [String] = []

  /// The entries that any node knows to be committed.
  var committed: [LogIndex: Entry] = [:]
  var highestCommitted = LogIndex.zero
  var leaders: [Term: NodeID] = [:]
  /// The highest index known to be committed when each read started.
  var reads: [NodeID: [ReadContext: LogIndex]] = [:]
  var nextRead: UInt64 = 0
  var readsCompleted = 0
  var proposals: UInt64 = 0
  var snapshotsInstalled = 0
  var membershipChanges = 0

  init(seed: UInt64, injectedBug: InjectedBug = .none) {
    random = PRNG(seed: seed)
    faultRate = Probability(UInt64(random.randomBelow(4)), in: 3 + random.randomBelow(4 as UInt64))
    partitionSteps = 250 + random.randomBelow(750)
    let size = random.randomBool(Probability(1, in: 3)) ? 5 : 3
    cluster = TestCluster(
      voters: Array(1...UInt64(size)), spare: [UInt64(size) + 1], electionTicks: 5,
      logTailBytesMax: random.randomBelow(400), appendBytesMax: 1 + random.randomBelow(60),
      inflightBytesMax: 1 + random.randomBelow(200), logLackedBytesMax: seed % 4 == 3 ? 600 : 0,
      seed: seed)
    self.injectedBug = injectedBug
  }

  mutating func run(steps: Int) {
    var partition: Set<NodeID> = []
    for step in 0..<steps where violations.isEmpty {
      if step % partitionSteps == 0 { partition = shouldInjectFault() ? choosePartition() : [] }
      performRandomAction(partition: partition)
    }
    if violations.isEmpty { heal() }
    compareLogs()
  }

  /// Often isolates a leader, because only one that has been replaced can serve a stale read.
  private mutating func choosePartition() -> Set<NodeID> {
    if random.randomBool(Probability(1, in: 2)) { return [NodeID(preferLeader(1))] }
    return Set(cluster.ids.filter { _ in random.randomBool(Probability(1, in: 3)) })
  }

  private mutating func performRandomAction(partition: Set<NodeID>) {
    let id = cluster.ids[random.randomBelow(cluster.ids.count)].value
    switch random.randomBelow(100) {
    case 0..<18: act(id) { $0.step(id, .tick) }
    case 18..<62: deliver(partition: partition)
    case 62..<80:
      act(id) { $0.completeStore(id) }
      if injectedBug == .hardStateForgotten, random.randomBool(Probability(1, in: 4)) {
        restart(id)
      }
    case 80..<88: propose(preferLeader(id))
    case 88..<92: startRead(preferLeader(id))
    case 92..<94: if shouldInjectFault() { restart(id) }
    case 94..<96: compact(id)
    case 96..<97:
      guard shouldInjectFault() else { return }
      let other = cluster.ids[random.randomBelow(cluster.ids.count)]
      act(id) { $0.step(id, .disconnected(other)) }
    case 97..<98:
      guard shouldInjectFault() else { return }
      let other = cluster.ids[random.randomBelow(cluster.ids.count)]
      act(id) { $0.step(id, .transferLeadership(to: other)) }
    case 98..<99: changeMembership(id)
    default:
      if !cluster.network.isEmpty {
        let copy = cluster.network[random.randomBelow(cluster.network.count)]
        cluster.network.append(copy)
      }
    }
  }

  /// Usually returns a node that considers itself the leader (there may be several), otherwise
  /// `id`.
  private mutating func preferLeader(_ id: UInt64) -> UInt64 {
    let leaders = cluster.ids.filter { cluster[$0.value].node.role == .leader }
    guard !leaders.isEmpty, random.randomBool(Probability(3, in: 4)) else { return id }
    return leaders[random.randomBelow(leaders.count)].value
  }

  private mutating func deliver(partition: Set<NodeID>) {
    guard !cluster.network.isEmpty else { return }
    // Usually deliver the oldest message, so that the cluster makes progress.
    let position =
      random.randomBool(Probability(3, in: 4)) ? 0 : random.randomBelow(cluster.network.count)
    let message = forge(cluster.network[position])
    cluster.network[position] = message
    let isPartitioned = partition.contains(message.from) != partition.contains(message.to)
    if isPartitioned || (random.randomBool(Probability(1, in: 30)) && shouldInjectFault()) {
      cluster.network.remove(at: position)
      forgeResponse(to: message)
    } else {
      act(message.to.value) { $0.deliver(at: position) }
    }
  }

  private func forge(_ message: Message) -> Message {
    var body = message.body
    switch (injectedBug, message.body) {
    case (.votesForged, .voteResponse): body = .voteResponse(granted: true)
    case (.appendsForged, .appendRejected(let rejected, _)):
      body = .appendAccepted(match: rejected)
    default: return message
    }
    return Message(from: message.from, to: message.to, term: message.term, body: body)
  }

  private mutating func forgeResponse(to message: Message) {
    guard injectedBug == .readsForged, case .heartbeat(_, let read) = message.body else { return }
    let response = Message(
      from: message.to, to: message.from, term: message.term, body: .heartbeatResponse(read: read))
    act(message.from.value) { $0.step(message.from.value, .received(response)) }
  }

  /// The fault rate differs between runs, because a cluster that always fails makes little
  /// progress.
  private mutating func shouldInjectFault() -> Bool { random.randomBool(faultRate) }

  private mutating func act(_ id: UInt64, _ action: (inout TestCluster) -> Void) {
    guard cluster[id].isUp else { return }
    let before = cluster[id].effects.count
    action(&cluster)
    if injectedBug == .storesForged, let last = cluster[id].stores.last {
      cluster[id].held.forEach { cluster.network.append($0.message) }
      cluster[id].held = []
      cluster.step(id, .persisted(last.sequence))
      // The write reaches the disk later, unless the node crashes first.
    }
    if injectedBug == .sendsBeforeStored {
      cluster[id].held.forEach { cluster.network.append($0.message) }
      cluster[id].held = []
    }
    let fresh = Array(cluster[id].effects[before...])
    cluster[id].effects = []
    for effect in fresh { checkEffect(effect, at: NodeID(id)) }
  }

  private mutating func checkEffect(_ effect: RaftEffect, at id: NodeID) {
    switch effect {
    case .roleChanged(let roleChange):
      guard roleChange.role == .leader else { return }
      if let other = leaders[roleChange.term], other != id {
        violations.append("election safety: \(other) and \(id) lead term \(roleChange.term)")
      }
      leaders[roleChange.term] = id
      checkCompleteness(of: id)
    case .committed:
      checkCommitted(by: id)
    case .readReady(let context, let index):
      readsCompleted += 1
      if let floor = reads[id]?[context], index < floor {
        violations.append("stale read: \(index) answers a read begun at \(floor)")
      }
    case .installSnapshot(let metadata, let leader):
      install(metadata, from: leader, at: id)
    case .persist, .send, .sendAfterPersist, .readFailed, .sendSnapshot:
      break
    }
  }

  /// Leader Completeness: a new leader has every entry that is known to be committed.
  private mutating func checkCompleteness(of id: NodeID) {
    guard let node = cluster.members[id]?.node else { return }
    guard node.lastIndex >= highestCommitted else {
      violations.append("leader completeness: \(id) ends at \(node.lastIndex)")
      return
    }
    for (index, entry) in committed where index >= node.firstIndex {
      if node.term(at: index) != entry.term {
        violations.append("leader completeness: \(id) lacks \(entry.id)")
      }
    }
  }

  /// State Machine Safety: no two nodes apply different entries at one index.
  private mutating func checkCommitted(by id: NodeID) {
    guard let member = cluster.members[id] else { return }
    for (index, entry) in member.applied {
      if let known = committed[index] {
        if known != entry {
          violations.append("state machine safety: \(known.id) and \(entry.id) at \(index)")
        }
      } else {
        committed[index] = entry
        highestCommitted = max(highestCommitted, index)
      }
    }
    cluster.members[id]?.applied = member.applied.filter { $0.key >= member.node.commitIndex }
  }

  private mutating func propose(_ id: UInt64) {
    proposals += 1
    guard cluster[id].isUp else { return }
    let payload = Bytes("value \(proposals)")
    act(id) { cluster in
      do { try cluster.propose(id, payload) } catch { return }
    }
  }

  private mutating func startRead(_ id: UInt64) {
    guard cluster[id].isUp else { return }
    nextRead += 1
    let context = ReadContext(nextRead)
    reads[NodeID(id), default: [:]][context] = highestCommitted
    act(id) { $0.step(id, .read(context)) }
  }

  private mutating func restart(_ id: UInt64) {
    reads[NodeID(id)] = [:]
    if injectedBug == .hardStateForgotten { cluster[id].disk.hardState = HardState() }
    if injectedBug == .lastEntryLost, !cluster[id].disk.entries.isEmpty {
      cluster[id].disk.entries.removeLast()
    }
    cluster.restart(id)
    cluster[id].effects = []
  }

  private mutating func compact(_ id: UInt64) {
    guard cluster[id].isUp else { return }
    let node = cluster[id].node
    let index = node.commitIndex
    guard index >= node.firstIndex, node.durableIndex >= index else { return }
    let metadata = node.snapshotMetadata(at: index)
    cluster[id].disk.snapshot = metadata
    cluster[id].disk.entries.removeAll { $0.index <= index }
    act(id) { $0.step(id, .compacted(through: index)) }
  }

  /// Raft does not transfer the snapshot data itself. Here the transfer succeeds immediately or is
  /// rejected.
  private mutating func install(_ metadata: SnapshotMetadata, from leader: NodeID, at id: NodeID) {
    guard random.randomBool(Probability(4, in: 5)) else {
      act(id.value) { $0.step(id.value, .snapshotRejected) }
      if random.randomBool(Probability(1, in: 2)) {
        act(leader.value) { $0.step(leader.value, .snapshotFailed(to: id)) }
      }
      return
    }
    snapshotsInstalled += 1
    cluster[id.value].disk.snapshot = metadata
    cluster[id.value].disk.entries.removeAll { $0.index <= metadata.last.index }
    act(id.value) { $0.step(id.value, .snapshotInstalled(metadata)) }
  }

  private mutating func changeMembership(_ id: UInt64) {
    guard cluster[id].isUp, cluster[id].node.role == .leader else { return }
    let picked = cluster.ids.filter { _ in random.randomBool(Probability(3, in: 4)) }
    guard picked.count >= 2 else { return }
    let learners = cluster.ids.filter {
      !picked.contains($0) && random.randomBool(Probability(1, in: 2))
    }
    let target = ClusterConfiguration(voters: picked, learners: learners)
    var isCreated = false
    act(id) { cluster in
      do {
        try cluster.proposeConfiguration(id, target)
        isCreated = true
      } catch {
        return
      }
    }
    if isCreated { membershipChanges += 1 }
  }

  /// Checks that the cluster elects a leader and commits again once the faults stop.
  private mutating func heal() {
    guard injectedBug == .none else { return }
    let goal = highestCommitted
    for round in 0..<400 {
      for id in cluster.ids { act(id.value) { $0.step(id.value, .tick) } }
      for _ in 0..<1_000 {
        if let id = cluster.ids.first(where: { !cluster[$0.value].stores.isEmpty }) {
          act(id.value) { $0.completeStore(id.value) }
        } else if let message = cluster.network.first {
          act(message.to.value) { $0.deliver(at: 0) }
        } else {
          break
        }
      }
      guard round % 10 == 9 else { continue }
      let leader = cluster.ids.first { cluster[$0.value].node.hasCommittedInTerm }
      if let leader, highestCommitted <= goal { propose(leader.value) }
      if let leader, highestCommitted > goal {
        let members = cluster[leader.value].node.configuration.members
        let isDone = members.allSatisfy { cluster[$0.value].node.commitIndex > goal }
        if isDone { return }
      }
    }
    let states = cluster.ids.map { id in
      let node = cluster[id.value].node
      return
        "\(id): \(node.role) term \(node.term) commit \(node.commitIndex) \(node.configuration)"
    }
    violations.append("liveness: nothing is committed after the faults ended: \(states)")
  }

  /// Log Matching: if two logs contain the same entry, all earlier entries are equal.
  private mutating func compareLogs() {
    for one in cluster.ids {
      for other in cluster.ids where one < other {
        let left = cluster[one.value].node
        let right = cluster[other.value].node
        let first = max(left.firstIndex, right.firstIndex)
        let last = min(left.lastIndex, right.lastIndex)
        guard first <= last else { continue }
        var matched = false
        let pairs = zip(
          left.entries(from: first, through: last), right.entries(from: first, through: last))
        for (mine, theirs) in Array(pairs).reversed() {
          if mine.id == theirs.id { matched = true }
          if matched, mine != theirs {
            violations.append("log matching: \(mine.id) and \(theirs.id) of \(one) and \(other)")
          }
        }
      }
    }
  }
}

@Suite struct `Raft's safety properties over a faulty network` {
  @Test(arguments: UInt64(1)...40)
  func `the safety properties hold for every seed, and the cluster recovers`(seed: UInt64) {
    var run = RaftFaultRun(seed: seed)
    run.run(steps: 4_000)
    #expect(run.violations == [])
    #expect(run.highestCommitted > .zero)
  }

  @Test func `the simulations include reads, snapshots, membership and leader changes`() {
    var reads = 0
    var snapshots = 0
    var changes = 0
    var terms = 0
    for seed in UInt64(100)...110 {
      var run = RaftFaultRun(seed: seed)
      run.run(steps: 4_000)
      reads += run.readsCompleted
      snapshots += run.snapshotsInstalled
      changes += run.membershipChanges
      terms += run.leaders.count
    }
    #expect(reads > 100 && snapshots > 10 && changes > 10 && terms > 30)
  }

  @Test(arguments: RaftFaultRun.InjectedBug.allCases.filter { $0 != .none })
  func `the checks detect injected bugs in storage and message handling`(
    injectedBug: RaftFaultRun.InjectedBug
  ) {
    let isDetected = (UInt64(1)...400).contains { seed in
      var run = RaftFaultRun(seed: seed, injectedBug: injectedBug)
      run.run(steps: 3_000)
      return !run.violations.isEmpty
    }
    #expect(isDetected, "400 seeds saw nothing wrong")
  }
}
