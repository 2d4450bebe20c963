import Base
import ClusterCore
import Testing

private let created = WallTime(milliseconds: 1_790_000_000_000)

private func later(_ seconds: Int64) -> WallTime {
  WallTime(milliseconds: created.milliseconds + 1000 * seconds)
}

@Suite struct `The restore plan` {
  private var observed = RestoreObservedState(
    manifest: BackupManifest(
      version: "0.1.6", created: created, cluster: "a", host: "c1", directory: "/d", revision: 7),
    now: later(60))

  @Test mutating func `unsafe restores are rejected`() throws {
    let safe = observed
    observed.existingCluster = "b"
    #expect(throws: RestoreRejection.otherCluster) { try RestorePlan.steps(for: observed) }
    observed = safe
    observed.now = later(-301)
    #expect(throws: RestoreRejection.clockIsBehind(created: created)) {
      try RestorePlan.steps(for: observed)
    }
    observed = safe
    (observed.requiredBytes, observed.availableBytes) = (2, 1)
    #expect(throws: RestoreRejection.diskIsFull(requiredBytes: 2, available: 1)) {
      try RestorePlan.steps(for: observed)
    }
    observed = safe
    (observed.mayLoseEncryption, observed.isForced) = (true, true)
    #expect(throws: RestoreRejection.encryptionIsUnknown) { try RestorePlan.steps(for: observed) }
    observed = safe
    observed.respondingHosts = ["c2"]
    #expect(throws: RestoreRejection.oldServersRunning(["c2"])) {
      try RestorePlan.steps(for: observed)
    }
    observed.isForced = true
    #expect(try RestorePlan.steps(for: observed).first == .prepareStore)
  }

  @Test
  mutating func `a restore asks and prepares the new store before it stops the cluster`() throws {
    observed.existingCluster = "a"
    #expect(
      try RestorePlan.steps(for: observed).starts(with: [.confirm, .prepareStore, .stopCluster]))
  }

  @Test(arguments: [false, true], 0..<11)
  mutating func `an interrupted restore is finished by the next one`(isNew: Bool, count: Int) throws
  {
    (observed.existingCluster, observed.isMultiHost) = (isNew ? nil : "a", true)
    let done = try RestorePlan.steps(for: observed).dropLast().prefix(count)
    for step in done {
      if case .writeJournal(let journal) = step { observed.journal = journal }
      if step == .installFiles { observed.existingCluster = "a" }
    }
    let next = try RestorePlan.steps(for: observed)
    #expect(observed.isNewHost == isNew)
    #expect(next.suffix(2) == [.startCluster, .removeJournal])
    #expect(done.contains(.updateHosts) || next.contains(.replaceStore))
    #expect(!done.contains(.startCluster) || !next.contains(.replaceStore))
    #expect(!done.contains(.installFiles) || observed.journal != nil)
  }

  @Test(arguments: 0..<50 as Range<UInt64>)
  func `revisions increase across restores on independent hosts`(seed: UInt64) {
    var random = PRNG(seed: seed)
    var (revision, seconds): (Int64, Int64) = (5, 0)
    var backups: [(revision: Int64, created: WallTime)] = []
    for _ in 0..<20 {
      backups.append((revision, later(seconds)))
      let elapsed = Int64(1 + random.randomBelow(2000))
      seconds += elapsed
      revision += elapsed * Int64(random.randomBelow(100_000))
      let backup = backups[random.randomBelow(backups.count)]
      let increase = RestoreRevision.revisionBump(
        snapshot: backup.revision, created: backup.created, current: nil, now: later(seconds))
      #expect(backup.revision + increase > revision)
      revision = backup.revision + increase
      #expect(revision < 1 << 53)
    }
  }

  @Test func `the restored revision exceeds the current one, however high that is`() {
    let increase = RestoreRevision.revisionBump(
      snapshot: 7, created: created, current: 1 << 49, now: later(1))
    #expect(7 + increase > 1 << 49)
  }
}

@Suite struct `The hosts of a restored cluster` {
  private let range = IPv4Range(IPv4Address(bits: 0x0AF4_0000), prefixLength: 16)
  private let stored = HostList([
    host("c1", 1, .all), host("c2", 2, .all), host("api", 3, .controlPlane), host("n1", 4, .node),
  ])

  private var history: HostMembershipHistory {
    var history = HostMembershipHistory()
    history.recordHosts(stored, removed: [])
    return history
  }

  private static func host(_ name: String, _ number: Int, _ roles: HostRoles, uid: String? = nil)
    -> Host
  {
    var host = Host(
      name: name, address: IPv4Address(bits: 0x0A00_0000 + UInt32(number)), roles: roles)
    (host.uid, host.podRangeIndex, host.isServing) = (uid ?? name, number - 1, roles.isServer)
    return host
  }

  @Test func `a restore on a new host replaces all servers and uses an unused pod range`() throws {
    let hosts = try RestoredHosts(new: Self.host("x", 1, .all), history: history, podRange: range)
    #expect(hosts.localHost.podRangeIndex == 255)
    #expect(hosts.history.removed == ["c1", "c2", "api"])
    #expect(hosts.hostRecordsToWrite(replacing: stored) == [hosts.localHost])
  }

  @Test func `a new host with an old name takes over its pod range and Node`() throws {
    let newHost = Self.host("c2", 9, .all, uid: "new")
    let hosts = try RestoredHosts(new: newHost, history: history, podRange: range)
    #expect(hosts.localHost.podRangeIndex == 1)
    #expect(hosts.history.removed == ["c1", "c2", "api"] && hosts.history.hasHost(named: "c2"))
  }

  @Test(arguments: [("n1", 9), ("x", 4)])
  func `a restore on a new host cannot take a node's name or address by accident`(
    name: String, number: Int
  ) {
    #expect(throws: RestoreRejection.conflict(stored["n1"]!)) {
      try RestoredHosts(
        new: Self.host(name, number, .all, uid: "new"), history: history, podRange: range)
    }
  }

  @Test func `a restore in place keeps all hosts, including those that joined later`() throws {
    var history = history
    history.recordHosts(HostList([Self.host("c3", 5, .all)]), removed: [])
    let hosts = try RestoredHosts(existing: stored["c1"]!, history: history, removesServers: false)
    let records = hosts.hostRecordsToWrite(replacing: stored)
    #expect(hosts.history.removed.isEmpty)
    #expect(records.map(\.name) == ["c2", "c3"] && !records.contains(where: \.isServing))
  }
}
