import Base
import EtcdAPI
import KVStore
import Testing

@testable import StoreServerCore

/// Drives an `AutoCompactor` with ticks, without a member.
private struct CompactionDriver {
  var compaction: AutoCompactor
  var now: Duration = .zero
  var revision: Int64 = 1
  var compacted: Int64 = 0
  var mayCompact = true
  /// The proposed compactions and their times.
  var proposals: [Proposal] = []
  /// Whether proposed compactions are applied.
  var appliesProposals = true

  struct Proposal: Equatable {
    let at: Duration
    let revision: Int64

    init(_ at: Duration, _ revision: Int64) {
      self.at = at
      self.revision = revision
    }
  }

  /// A process's clock starts at an arbitrary value.
  static let start = Instant(nanoseconds: 77_000_000_123)

  init(_ policy: AutoCompactionPolicy) {
    compaction = AutoCompactor(policy, at: Self.start)
  }

  /// Ticks up to and including `end`, with `writes` writes per tick.
  mutating func run(until end: Duration, tick: Duration, writes: Int64 = 1) {
    while now + tick <= end {
      now += tick
      let due = compaction.revisionToCompact(
        at: Self.start + now,
        AutoCompactor.Status(
          revision: revision, compactRevision: compacted, mayCompact: mayCompact))
      if let due {
        proposals.append(Proposal(now, due))
        if appliesProposals { compacted = max(compacted, due) }
      }
      revision += writes
    }
  }
}

@Suite struct `Automatic compaction policies` {
  @Test(arguments: [0, 500_000, 900_000] as [UInt64], 1...6 as ClosedRange<UInt64>)
  func `by default, rewrites never fill the quota, and recent history stays`(
    liveBytes: UInt64, seed: UInt64
  ) {
    var (random, quota) = (PRNG(seed: seed), UInt64(1_000_000))
    var compactor = AutoCompactor(
      seed % 2 == 0 ? .bounded(retention: .seconds(300)) : .whenSpaceIsLow,
      at: CompactionDriver.start)
    var status = AutoCompactor.Status(revision: 1, compactRevision: 0, mayCompact: true)
    (status.sizeBytes, status.quotaBytes) = (liveBytes, quota)
    // The size of each revision after the last compaction.
    var history: [UInt64] = []
    let free = quota - liveBytes
    for step in 0..<5000 {
      if let revision = compactor.revisionToCompact(at: CompactionDriver.start, status) {
        history = history.suffix(Int(status.revision - revision))
        (status.compactRevision, status.sizeBytes) = (revision, history.reduce(liveBytes, +))
        #expect(status.sizeBytes - liveBytes > free / 10)
      }
      // Many small writes alternate with a few large ones.
      let bytes = 1 + random.next() % (step % 500 < 450 ? 20 : free / 20)
      history.append(bytes)
      (status.revision, status.sizeBytes) = (status.revision + 1, status.sizeBytes + bytes)
      if status.sizeBytes >= quota { Issue.record("the store is full at step \(step)") }
    }
    #expect(status.compactRevision > 0)
  }

  @Test func `nothing is compacted if the policy is off`() {
    var driver = CompactionDriver(.off)
    driver.run(until: .seconds(100_000), tick: .seconds(10))
    #expect(driver.proposals == [])
  }

  /// etcd, Documentation/op-guide/maintenance, "Auto Compaction": under an hour it waits for one
  /// retention, then compacts once per retention, to the revision of one retention ago.
  @Test(
    arguments: [.periodic(retention: .seconds(300)), .bounded(retention: .seconds(300))]
      as [AutoCompactionPolicy])
  func `a retention under an hour compacts once per retention period`(policy: AutoCompactionPolicy)
  {
    var driver = CompactionDriver(policy)
    // The revision is 1 at the first tick and grows by one per tick, so it is s at second s.
    driver.run(until: .seconds(1600), tick: .seconds(1))
    // The first sample is taken at second 1, and later ones every 30 s.
    #expect(
      driver.proposals == [
        .init(.seconds(331), 31), .init(.seconds(631), 331), .init(.seconds(931), 631),
        .init(.seconds(1231), 931), .init(.seconds(1531), 1231),
      ])
  }

  @Test func `a retention over an hour waits for one period, then compacts every hour`() {
    var driver = CompactionDriver(.periodic(retention: .seconds(24 * 3600)))
    driver.run(until: .seconds(28 * 3600), tick: .seconds(60))
    // Revision r at minute r; samples every 6 minutes from minute 1 on.
    #expect(
      driver.proposals == [
        .init(.seconds(60 * 1447), 7), .init(.seconds(60 * 1507), 67),
        .init(.seconds(60 * 1567), 127), .init(.seconds(60 * 1627), 187),
      ])
  }

  @Test func `revision mode compacts all but the latest revisions every five minutes`() {
    var driver = CompactionDriver(.revisions(100))
    driver.run(until: .seconds(1000), tick: .seconds(1))
    #expect(
      driver.proposals == [
        .init(.seconds(300), 200), .init(.seconds(600), 500), .init(.seconds(900), 800),
      ])
  }

  @Test func `revision mode compacts nothing while there are too few revisions`() {
    var driver = CompactionDriver(.revisions(.max))
    driver.run(until: .seconds(2000), tick: .seconds(1))
    #expect(driver.proposals == [])
  }

  @Test func `an unchanged store is not compacted again`() {
    var driver = CompactionDriver(.periodic(retention: .seconds(10)))
    driver.run(until: .seconds(20), tick: .seconds(1))
    driver.run(until: .seconds(60), tick: .seconds(1), writes: 0)
    let idleProposals = driver.proposals
    #expect(driver.compacted == driver.revision)
    driver.run(until: .seconds(10_000), tick: .seconds(1), writes: 0)
    #expect(driver.proposals == idleProposals)
    // Compactions by clients count too.
    driver.run(until: .seconds(10_002), tick: .seconds(1))
    driver.compacted = driver.revision
    driver.run(until: .seconds(10_100), tick: .seconds(1), writes: 0)
    #expect(driver.proposals == idleProposals)
  }

  @Test func `a store without writes is never compacted`() {
    for policy in [AutoCompactionPolicy.periodic(retention: .seconds(1)), .revisions(1)] {
      var driver = CompactionDriver(policy)
      driver.run(until: .seconds(10_000), tick: .seconds(1), writes: 0)
      #expect(driver.proposals == [])
    }
  }

  @Test func `a lost compaction proposal is retried after a tenth of the period`() {
    var driver = CompactionDriver(.periodic(retention: .seconds(100)))
    driver.appliesProposals = false
    driver.run(until: .seconds(135), tick: .seconds(1))
    #expect(driver.proposals.map(\.at) == [.seconds(111), .seconds(121), .seconds(131)])
    // The compaction is applied late, but the period counts from its proposal.
    driver.compacted = 31
    driver.appliesProposals = true
    driver.run(until: .seconds(300), tick: .seconds(1))
    #expect(driver.proposals.dropFirst(3).map(\.at) == [.seconds(231)])
  }

  /// etcd's compactors also keep sampling while they are paused.
  @Test func `a new leader compacts using the revision times that it recorded as a follower`() {
    var driver = CompactionDriver(.periodic(retention: .seconds(100)))
    driver.mayCompact = false
    driver.run(until: .seconds(1000), tick: .seconds(1))
    #expect(driver.proposals == [])
    driver.mayCompact = true
    driver.run(until: .seconds(1001), tick: .seconds(1))
    #expect(driver.proposals == [.init(.seconds(1001), 901)])
  }

  @Test func `a revision's age is never overestimated, for any timing of ticks`() {
    var random = PRNG(seed: 17)
    for retention in [Duration.milliseconds(1), .milliseconds(300), .seconds(7), .seconds(9000)] {
      var compaction = AutoCompactor(.periodic(retention: retention), at: CompactionDriver.start)
      var now = Duration.zero
      var revision: Int64 = 1
      var compacted: Int64 = 0
      // The time at which each revision first existed.
      var times: [Duration] = [.zero, .zero]
      for _ in 0..<20_000 {
        now += .nanoseconds(retention.nanoseconds / Int64(1 + random.randomBelow(40)))
        let written = Int64(random.randomBelow(3))
        revision += written
        for _ in 0..<written { times.append(now) }
        let situation = AutoCompactor.Status(
          revision: revision, compactRevision: compacted, mayCompact: random.randomBelow(4) > 0)
        guard let due = compaction.revisionToCompact(at: CompactionDriver.start + now, situation)
        else {
          continue
        }
        #expect(now - times[Int(due)] >= retention)
        #expect(due > compacted)
        if random.randomBelow(3) > 0 { compacted = due }
      }
      #expect(compacted > 10_000)
    }
  }

  @Test func `a long retention uses a bounded number of samples`() {
    var driver = CompactionDriver(.periodic(retention: .seconds(100_000 * 3600)))
    driver.run(until: .seconds(120_000 * 3600), tick: .seconds(3600))
    #expect(driver.compaction.sampleCount <= 1002)
    #expect(driver.compacted > 10_000)
  }

  @Test func `a retention of zero traps`() async {
    await #expect(processExitsWith: .failure) {
      _ = AutoCompactor(.periodic(retention: .zero), at: Instant(nanoseconds: 0))
    }
    await #expect(processExitsWith: .failure) {
      _ = AutoCompactor(.revisions(0), at: Instant(nanoseconds: 0))
    }
  }
}

@Suite struct `Automatic compaction in a cluster` {
  private static func cluster(
    _ count: Int = 3, retention: Duration = .seconds(2),
    _ change: (inout MemberConfiguration) -> Void = { _ in }
  ) throws -> TestCluster {
    try TestCluster(count) { configuration in
      configuration.limits.autoCompaction = .periodic(retention: retention)
      configuration.keySpace = KeySpaceConfiguration(segmentBytes: 32 << 10)
      change(&configuration)
    }
  }

  private func compactRevisions(_ cluster: TestCluster) throws -> [Int64] {
    try cluster.ids.map { try cluster.stats($0).compactRevision }
  }

  @Test func `the leader compacts all members to the same revision and reports it`() throws {
    let cluster = try Self.cluster()
    let leader = try cluster.awaitLeader()
    for number in 0..<10 { _ = try cluster.put(leader, "k", Bytes("v\(number)")) }
    cluster.advance(.seconds(1))
    #expect(try compactRevisions(cluster) == [0, 0, 0])
    cluster.advance(.seconds(2))
    #expect(try compactRevisions(cluster) == [11, 11, 11])
    for id in cluster.ids {
      let node = try cluster.node(id)
      #expect(node.reports.contains(.compacted(revision: 11)))
      #expect(node.reports.contains(.autoCompactionStarted(revision: 11)) == (id == leader))
    }
    var old = RangeRequest(key: "k", revision: 10)
    #expect(throws: EtcdStatus.compacted) {
      let _: RangeResponse = try cluster.call(leader, .range, old)
    }
    old.revision = 11
    let kept: RangeResponse = try cluster.call(leader, .range, old)
    #expect(kept.kvs.map(\.value) == ["v9"])
    let hashes = try cluster.ids.map { id -> HashKVResponse in
      try cluster.call(id, .hashKV, HashKVRequest(revision: 0))
    }
    #expect(Set(hashes.map(\.hash)).count == 1)
    #expect(hashes.map(\.compactRevision) == [11, 11, 11])
  }

  /// Revision mode checks every five minutes.
  @Test func `revision mode keeps the configured number of revisions`() throws {
    let cluster = try TestCluster(1) { $0.limits.autoCompaction = .revisions(10) }
    let leader = try cluster.awaitLeader()
    for number in 0..<30 { _ = try cluster.put(leader, "k", Bytes("v\(number)")) }
    cluster.advance(.seconds(290))
    #expect(try cluster.stats(leader).compactRevision == 0)
    cluster.advance(.seconds(15))
    #expect(try cluster.stats(leader).revision == 31)
    #expect(try cluster.stats(leader).compactRevision == 21)
    _ = try cluster.put(leader, "k", "last")
    cluster.advance(.seconds(300))
    #expect(try cluster.stats(leader).compactRevision == 22)
  }

  @Test func `an idle cluster proposes no compactions`() throws {
    let cluster = try Self.cluster()
    let leader = try cluster.awaitLeader()
    _ = try cluster.put(leader, "k", "v")
    cluster.advance(.seconds(10))
    let before = try cluster.stats(leader)
    #expect(before.compactRevision == 2)
    cluster.advance(.seconds(60))
    let after = try cluster.stats(leader)
    #expect(after.lastIndex == before.lastIndex && after.term == before.term)
  }

  @Test func `a new leader continues the compaction schedule`() throws {
    let cluster = try Self.cluster()
    let leader = try cluster.awaitLeader()
    _ = try cluster.put(leader, "k", "v2")
    cluster.advance(.seconds(3))
    #expect(try compactRevisions(cluster) == [2, 2, 2])
    _ = try cluster.put(leader, "k", "v3")
    cluster.advance(.seconds(1))
    cluster.step(leader, .transferLeadership)
    cluster.settle()
    #expect(cluster.leader != leader)
    // One second of the two-second retention passed under the old leader.
    cluster.advance(.milliseconds(1300))
    #expect(try compactRevisions(cluster) == [3, 3, 3])
  }

  @Test func `automatic compaction works with certificate roles`() throws {
    let cluster = try Self.cluster { $0.certificateRoles = #"{"roles": []}"# }
    let leader = try cluster.awaitLeader()
    cluster.advance(.seconds(1))
    let root = ClientIdentity(commonName: "admin", organizations: ["root"])
    let _: PutResponse = try cluster.call(leader, .put, PutRequest(key: "k", value: "v"), as: root)
    cluster.advance(.seconds(3))
    #expect(try compactRevisions(cluster) == [2, 2, 2])
    #expect(try cluster.stats(leader).counters.proposalsFailed == 0)
  }

  /// Both compactions are in one batch. The second is rejected, which is harmless.
  @Test func `a client's earlier compaction does not disturb automatic compaction`() throws {
    let cluster = try Self.cluster(1)
    let leader = try cluster.awaitLeader()
    for number in 0..<5 { _ = try cluster.put(leader, "k", Bytes("\(number)")) }
    let node = try cluster.node(leader)
    node.isDiskStalled = true
    let origin = cluster.send(leader, .compact, CompactionRequest(revision: 6))
    cluster.advance(.seconds(3))
    #expect(node.reports.contains(.autoCompactionStarted(revision: 6)))
    node.isDiskStalled = false
    cluster.settle()
    #expect(cluster.responses[origin]?.end == .ok)
    #expect(try cluster.stats(leader).compactRevision == 6)
    #expect(try cluster.stats(leader).counters.proposalsFailed == 0)
    #expect(node.stopped == nil)
  }

  @Test func `overwriting the same keys never exceeds the quota`() throws {
    let cluster = try Self.cluster(retention: .milliseconds(300)) { configuration in
      configuration.limits.quotaBytes = 600 << 10
    }
    let leader = try cluster.awaitLeader()
    let empty = try cluster.stats(leader).sizeBytes
    // Ten times the quota: 20 kB in each tick, kept for up to two retentions and a tick.
    let value = Bytes([UInt8](repeating: 1, count: 2000))
    var largest: UInt64 = 0
    for _ in 0..<300 {
      for number in 0..<10 { _ = try cluster.put(leader, Bytes("k\(number)"), value) }
      cluster.advance(.milliseconds(100))
      largest = max(largest, try cluster.stats(leader).sizeBytes)
    }
    for id in cluster.ids {
      let stats = try cluster.stats(id)
      #expect(stats.alarms == [])
      #expect(stats.sizeBytes - empty < 200 << 10)
    }
    #expect(largest - empty < 300 << 10)
    // The old checkpoint files are also removed once the writes stop.
    cluster.advance(.seconds(2))
    for id in cluster.ids {
      let files = try cluster.node(id).disk.contents.filter { $0.key.hasSuffix(".segment") }
      #expect(files.map(\.value.count).reduce(0, +) < 64 << 10)
    }
  }
}
