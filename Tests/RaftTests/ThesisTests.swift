import Base
import Raft
import Testing

/// Tests the features that Ongaro's thesis and etcd's raft add to the paper.
@Suite struct `Extensions to the Raft paper` {
  @Test func `9.6 a partitioned node does not disrupt the cluster when it rejoins`() {
    var cluster = TestCluster(voters: [1, 2, 3])
    cluster.elect(1)
    cluster.tick(3, 100)
    cluster.runUntilIdle { $0.from == 3 || $0.to == 3 }
    #expect(cluster[3].node.term == 1)
    cluster.tick(3, 20)
    cluster.runUntilIdle()
    #expect(cluster[1].node.role == .leader && cluster[1].node.term == 1)
    cluster.tick(1)
    cluster.runUntilIdle()
    #expect(cluster[3].node.leader == 1)
  }

  @Test func `4.2.3 a vote is rejected while the leader is active, except for a transfer`() {
    var cluster = TestCluster(voters: [1, 2, 3])
    cluster.elect(1)
    let last = EntryID(term: 1, index: 1)
    #expect(cluster.receive(2, from: 3, term: 2, .vote(last: last, isTransfer: false)).isEmpty)
    let responses = cluster.receive(2, from: 3, term: 2, .vote(last: last, isTransfer: true))
    #expect(responses.map(\.body) == [.voteResponse(granted: true)])
  }

  @Test func `6.2 a leader steps down if it gets no responses from a quorum`() {
    var cluster = TestCluster(voters: [1, 2, 3])
    cluster.elect(1)
    for _ in 0..<21 {
      cluster.tick(1)
      cluster.runUntilIdle { $0.to != 1 && $0.from == 1 }
    }
    #expect(cluster[1].node.role != .leader)
  }

  @Test(arguments: UInt64(1)...5)
  func `6.2 idle followers get every heartbeat and respond once per quorum check`(seed: UInt64) {
    var cluster = TestCluster(voters: [1, 2, 3], seed: seed)
    cluster.elect(1)
    var senders: [NodeID] = []
    for _ in 0..<49 {
      for id in UInt64(1)...3 { cluster.tick(id) }
      cluster.runUntilIdle { message in
        senders.append(message.from)
        return false
      }
    }
    let counts = cluster.ids.map { id in senders.count { $0 == id } }
    #expect(counts == [2 * 49, 5, 5])
    #expect(cluster.ids.allSatisfy { cluster[$0.value].node.leader == 1 })
    for _ in 0..<11 {
      cluster.tick(1)
      cluster.runUntilIdle { _ in true }
    }
    #expect(cluster[1].node.role == .follower)
  }

  @Test func `losing the connection to the leader immediately starts only a pre-vote`() {
    var cluster = TestCluster(voters: [1, 2, 3])
    cluster.elect(1)
    cluster.step(2, .disconnected(3))
    #expect(cluster[2].node.role == .follower)
    cluster.step(2, .disconnected(1))
    #expect(cluster[2].node.role == .preCandidate && cluster[2].node.term == 1)
    cluster.runUntilIdle()
    #expect(cluster[1].node.role == .leader, "the others still hear it")
  }

  @Test(arguments: UInt64(1)...20)
  func `two followers that both lose the leader elect a new one without a timeout`(seed: UInt64) {
    var cluster = TestCluster(voters: [1, 2, 3], seed: seed)
    cluster.elect(3)
    cluster.crash(3)
    let first = seed % 2 == 0 ? UInt64(1) : 2
    cluster.step(first, .disconnected(3))
    cluster.step(3 - first, .disconnected(3))
    cluster.runUntilIdle()
    #expect(cluster[1].node.role == .leader || cluster[2].node.role == .leader)
  }

  @Test func `3.10 the target of a leadership transfer is brought up to date first`() throws {
    var cluster = TestCluster(voters: [1, 2, 3])
    cluster.elect(1)
    try cluster.propose(1, "x")
    cluster.runUntilIdle { $0.to == 2 }
    cluster.step(1, .transferLeadership(to: 2))
    #expect(throws: ProposalError.transferring) { try cluster.propose(1, "y") }
    cluster.tick(1)
    cluster.runUntilIdle()
    #expect(cluster[2].node.role == .leader && cluster[2].node.lastIndex == 3)
    #expect(cluster[1].node.leader == 2)
  }

  @Test func `3.10 an unsuccessful transfer is aborted after an election timeout`() throws {
    var cluster = TestCluster(voters: [1, 2, 3])
    cluster.elect(1)
    cluster.step(1, .transferLeadership(to: 2))
    for _ in 0..<10 {
      cluster.tick(1)
      cluster.runUntilIdle { $0.body == .timeoutNow }
    }
    try cluster.propose(1, "y")
  }

  @Test func `6.4 a read is confirmed by a heartbeat round that started after it`() {
    var cluster = TestCluster(voters: [1, 2, 3])
    cluster.elect(1)
    cluster.step(1, .read(ReadContext(7)))
    #expect(cluster[1].readResults.isEmpty)
    cluster.runUntilIdle()
    #expect(cluster[1].readResults[ReadContext(7)] == .some(1))
  }

  @Test func `6.4 responses to earlier heartbeats do not confirm a read`() {
    var cluster = TestCluster(voters: [1, 2, 3])
    cluster.elect(1)
    cluster.step(1, .read(ReadContext(1)))
    let old = cluster.network
    cluster.runUntilIdle()
    cluster.step(1, .read(ReadContext(2)))
    cluster.network = old
    cluster.runUntilIdle()
    #expect(cluster[1].readResults[ReadContext(2)] == nil)
    cluster.tick(1)
    cluster.runUntilIdle()
    #expect(cluster[1].readResults[ReadContext(2)] == .some(1))
  }

  @Test func `6.4 a leader that does not know that it was replaced serves no reads`() throws {
    var cluster = TestCluster(voters: [1, 2, 3])
    cluster.elect(1)
    cluster.step(2, .disconnected(1))
    cluster.step(3, .disconnected(1))
    cluster.runUntilIdle { $0.to == 1 || $0.from == 1 }
    let leader: UInt64 = cluster[2].node.role == .leader ? 2 : 3
    try cluster.propose(leader, "newer")
    cluster.runUntilIdle { $0.to == 1 || $0.from == 1 }
    cluster.step(1, .read(ReadContext(1)))
    cluster.runUntilIdle()
    #expect(cluster[1].node.role == .follower)
    #expect(cluster[1].readResults[ReadContext(1)] == .some(nil))
  }

  @Test func `6.4 a follower gets the read index from the leader`() throws {
    var cluster = TestCluster(voters: [1, 2, 3])
    cluster.elect(1)
    try cluster.propose(1, "x")
    cluster.runUntilIdle()
    cluster.step(3, .read(ReadContext(5)))
    cluster.runUntilIdle()
    #expect(cluster[3].readResults[ReadContext(5)] == .some(2))
  }

  @Test func `6.4 a follower's request replaces the heartbeat round only if two are a quorum`() {
    let cases: [(voters: [UInt64], learners: [UInt64], isImmediate: Bool)] = [
      ([1, 2, 3], [], true), ([1, 2, 3, 4], [], false), ([1, 2, 4], [3], false),
    ]
    for (voters, learners, isImmediate) in cases {
      var cluster = TestCluster(voters: voters, learners: learners)
      cluster.elect(1)
      cluster.step(3, .read(ReadContext(5)))
      cluster.deliver(at: 0)
      #expect((cluster.network.map(\.to) == [3]) == isImmediate)
      cluster.runUntilIdle()
      #expect(cluster[3].readResults[ReadContext(5)] == .some(1))
    }
  }

  @Test func `6.4 a replaced leader serves no read for a follower that is in a later term`() {
    var cluster = TestCluster(voters: [1, 2, 3])
    cluster.elect(1)
    let responses = cluster.receive(1, from: 3, term: 2, .readIndex(ReadContext(5)))
    #expect(responses.map(\.body) == [.readIndexResponse(ReadContext(5), nil)])
  }

  @Test func `6.4 a read index response from before a restart does not complete a new read`() {
    var cluster = TestCluster(voters: [1, 2, 3])
    cluster.elect(1)
    cluster.step(3, .read(ReadContext(1)))
    cluster.deliver(at: 0)
    let late = cluster.network.filter { message in
      if case .readIndexResponse = message.body { return true }
      return false
    }
    #expect(late.count == 1)
    cluster.network = []
    cluster.restart(3)
    cluster.tick(1)
    cluster.runUntilIdle()
    cluster.step(3, .read(ReadContext(1)))
    cluster.network = late
    cluster.runUntilIdle()
    #expect(cluster[3].readResults.isEmpty)
  }

  @Test func `6.4 a follower's read fails after an election timeout if its request is lost`() {
    var cluster = TestCluster(voters: [1, 2, 3])
    cluster.elect(1)
    cluster.step(3, .read(ReadContext(1)))
    cluster.network = []
    for _ in 0..<10 {
      cluster.tick(1)
      cluster.tick(3)
      cluster.runUntilIdle()
    }
    #expect(cluster[3].readResults[ReadContext(1)] == .some(nil))
  }

  @Test func `a learner receives all entries and never votes or campaigns`() throws {
    var cluster = TestCluster(voters: [1], learners: [2])
    cluster.elect(1)
    try cluster.propose(1, "x")
    cluster.runUntilIdle()
    #expect(cluster[2].node.commitIndex == 2)
    cluster.tick(2, 200)
    #expect(cluster[2].node.role == .follower)
    cluster.crash(2)
    try cluster.propose(1, "y")
    cluster.runUntilIdle()
    #expect(cluster[1].node.commitIndex == 3)
  }

  @Test func `a single voter commits as soon as its own disk write completes`() throws {
    var cluster = TestCluster(voters: [1])
    cluster.step(1, .campaign)
    #expect(cluster[1].node.role == .candidate)
    cluster.completeStore(1)
    #expect(cluster[1].node.role == .leader)
    try cluster.propose(1, "x")
    cluster.completeStore(1)
    cluster.completeStore(1)
    #expect(cluster[1].node.commitIndex == 2)
    cluster.step(1, .read(ReadContext(1)))
    #expect(cluster[1].readResults[ReadContext(1)] == .some(2))
  }

  /// etcd raft calls this the append ABA race: the completion of an old disk write must not count
  /// for identical entries that were appended again later and are not yet durable.
  @Test func `a completed disk write does not mark entries as durable if they were overwritten`() {
    var cluster = TestCluster(voters: [1, 2, 3])
    func append(_ term: UInt64, _ entryTerm: UInt64, _ from: UInt64) -> RaftEvent {
      let entry = Entry(
        id: EntryID(term: Term(entryTerm), index: 1), kind: .command,
        payload: Bytes("e\(entryTerm)"))
      return .received(
        Message(
          from: NodeID(from), to: 1, term: Term(term),
          body: .append(previous: .zero, entries: [entry], commit: .zero)))
    }
    cluster.step(1, append(1, 1, 2))
    cluster.step(1, append(2, 2, 3))
    cluster.step(1, append(3, 1, 2))
    #expect(cluster[1].node.term(at: 1) == 1)
    let stores = cluster[1].stores.filter { !$0.entries.isEmpty }
    #expect(stores.count == 3)
    while let first = cluster[1].stores.first, first.sequence <= stores[0].sequence {
      cluster.completeStore(1)
    }
    #expect(cluster[1].node.durableIndex == 0)
    while !cluster[1].stores.isEmpty { cluster.completeStore(1) }
    #expect(cluster[1].node.durableIndex == 1)
  }

  @Test func `replication is limited by in-flight bytes and resumes as appends are accepted`()
    throws
  {
    var cluster = TestCluster(voters: [1, 2], appendBytesMax: 10, inflightBytesMax: 30)
    cluster.elect(1)
    for _ in 0..<20 { try cluster.propose(1, "0123456789") }
    let sent = cluster.network.count
    #expect(sent == 3)
    #expect(cluster[1].node.progress.map(\.inflightBytes) == [30])
    cluster.runUntilIdle()
    #expect(cluster[2].node.commitIndex == 21)
    #expect(cluster[1].node.progress.map(\.match) == [21])
  }

  @Test func `proposals beyond the limit of uncommitted bytes are rejected`() throws {
    var cluster = TestCluster(voters: [1, 2, 3])
    cluster.settings = { id in
      RaftConfiguration(id: id, seed: id.value, uncommittedBytesMax: 15)
    }
    for id in UInt64(1)...3 { cluster.restart(id) }
    cluster.elect(1)
    try cluster.propose(1, "0123456789")
    #expect(throws: ProposalError.tooManyUncommittedBytes) { try cluster.propose(1, "0123456789") }
    cluster.runUntilIdle()
    try cluster.propose(1, "0123456789")
    #expect(throws: ProposalError.notLeader(leader: 1)) { try cluster.propose(2, "x") }
  }

  @Test func `lost appends are detected at the next heartbeat`() throws {
    var cluster = TestCluster(voters: [1, 2, 3])
    cluster.elect(1)
    try cluster.propose(1, "x")
    cluster.network = []
    cluster.runUntilIdle()
    #expect(cluster[2].node.lastIndex == 1)
    cluster.tick(1)
    cluster.runUntilIdle()
    #expect(cluster[2].node.commitIndex == 2 && cluster[3].node.commitIndex == 2)
  }

  /// Found by seed 1844 of `RaftFaultRun`: a change removed the leader, which crashed before the
  /// change was committed.
  @Test func `4.2.2 a node removed by an uncommitted configuration still campaigns`() throws {
    var cluster = TestCluster(voters: [1, 2, 3], spare: [4])
    cluster.elect(1)
    let target = ClusterConfiguration(voters: [2, 4], learners: [3])
    try cluster.proposeConfiguration(1, target)
    // The joint configuration is committed on all nodes. The final configuration reaches only node
    // 3.
    cluster.runUntilIdle { message in
      guard case .append(let previous, let entries, _) = message.body else { return false }
      return message.to != 3 && previous.index.value + UInt64(entries.count) > 2
    }
    #expect(cluster[3].node.configuration == target)
    #expect(cluster[2].node.configuration.isJoint)
    cluster.crash(1)
    cluster.network = []
    for id in UInt64(2)...4 { cluster.step(id, .disconnected(1)) }
    for _ in 0..<60 {
      for id in UInt64(2)...4 { cluster.tick(id) }
      cluster.runUntilIdle()
    }
    #expect(cluster[2].node.configuration == target)
    #expect(cluster[2].node.commitIndex > 3 && cluster[2].node.leader != nil)
  }

  /// Found by seed 2014 of `RaftFaultRun`: a full window of appends is lost and then compacted.
  @Test func `a peer whose lost appends were compacted gets a snapshot`() throws {
    var cluster = TestCluster(voters: [1, 2, 3], appendBytesMax: 1, inflightBytesMax: 3)
    cluster.elect(1)
    for _ in 0..<5 { try cluster.propose(1, "x") }
    cluster.runUntilIdle { $0.to == 3 }
    cluster.step(1, .compacted(through: cluster[1].node.commitIndex))
    for _ in 0..<3 {
      cluster.tick(1)
      cluster.runUntilIdle()
    }
    #expect(
      cluster[3].effects.contains { effect in
        if case .installSnapshot = effect { return true }
        return false
      })
  }

  @Test func `a compacted log retains a tail so that a slow follower needs no snapshot`() throws {
    var cluster = TestCluster(voters: [1, 2, 3], logTailBytesMax: 1 << 20)
    cluster.elect(1) { $0.to == 3 }
    for value in 0..<5 { try cluster.propose(1, Bytes("\(value)")) }
    cluster.runUntilIdle { $0.to == 3 }
    cluster.step(1, .compacted(through: 6))
    #expect(cluster[1].node.firstIndex == 1)
    cluster.tick(1)
    cluster.runUntilIdle()
    #expect(cluster[3].node.commitIndex == 6)
  }

  @Test func `a compacted log retains the entries that a follower lacks, up to a limit`() throws {
    // Each entry takes 65 bytes here, so three of the six fit.
    for (bytesMax, first) in [(0, 7), (200, 4), (1 << 20, 2)] {
      var cluster = TestCluster(voters: [1, 2, 3], logLackedBytesMax: bytesMax)
      cluster.elect(1)
      cluster.runUntilIdle()
      for value in 0..<5 { try cluster.propose(1, Bytes("\(value)")) }
      cluster.runUntilIdle { $0.to == 3 }
      cluster.step(1, .compacted(through: 6))
      #expect(cluster[1].node.firstIndex == LogIndex(UInt64(first)))
      // A node that is not the leader retains no entries for other nodes.
      cluster.step(2, .compacted(through: cluster[2].node.commitIndex))
      #expect(cluster[2].node.firstIndex == cluster[2].node.commitIndex.next)
    }
  }

  @Test func `a compacted log does not retain entries that all followers have`() throws {
    var cluster = TestCluster(voters: [1, 2, 3], logLackedBytesMax: 1 << 20)
    cluster.elect(1)
    for value in 0..<5 { try cluster.propose(1, Bytes("\(value)")) }
    cluster.runUntilIdle()
    cluster.step(1, .compacted(through: 6))
    #expect(cluster[1].node.firstIndex == 7)
  }

  @Test func `entries replaced by a snapshot do not reappear after a crash and restart`() {
    let snapshot = SnapshotMetadata(
      last: EntryID(term: 3, index: 10), configuration: ClusterConfiguration(voters: [1, 2, 3]))
    let stale = Entry(id: EntryID(term: 1, index: 11), kind: .command, payload: "stale")
    let node = RaftNode(
      configuration: RaftConfiguration(id: 1, seed: 1),
      recovered: RecoveredState(
        hardState: HardState(term: 3), snapshot: snapshot, entries: [stale]))
    #expect(node.lastIndex == 10)
  }
}
