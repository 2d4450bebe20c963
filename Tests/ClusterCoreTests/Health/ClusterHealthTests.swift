import AddOnBundles
import Base
import JSON
import Testing

@testable import ClusterCore

private let now = WallTime(milliseconds: 1_800_000_000_000)

private func time(days: Int64) -> WallTime {
  WallTime(milliseconds: now.milliseconds + days * 86_400_000)
}

/// A healthy cluster: the control plane hosts c1, c2, ..., and the worker node n1.
func healthy(controlHosts: Int = 3) -> HealthSnapshot {
  var snapshot = HealthSnapshot(hosts: [])
  for name in (1...controlHosts).map({ "c\($0)" }) + ["n1"] {
    var report = HostHealth(version: "1.4.0", time: now, directory: "/d")
    report.uptimeSeconds = 100_000
    report.holdsAPIAddress = name == "c1"
    report.components = [.init(name: name, kind: .nodeAgent), .init(name: "p", kind: .proxy)]
    report.disks = [.init(path: "/d", totalBytes: 100 << 30, availableBytes: 2 << 30)]
    report.certificates = [
      .init(
        name: "a", isCA: false,
        lifetime: CertificateLifetime(start: time(days: -250), end: time(days: 115)))
    ]
    report.nodes = [NodeHealth(name: name, hasHeartbeat: true)]
    if name != "n1" {
      var member = MemberHealth(name: name + "-store", host: name, url: "https://\(name)")
      (member.servesReads, member.isLeader, member.id) = (true, name == "c1", name)
      (member.sizeBytes, member.quotaBytes) = (79, 100)
      report.members = [member]
      snapshot.members.append(member)
    }
    var host = ObservedHost(
      name: name, address: "192.0.2.1", roles: name == "n1" ? .node : .all,
      response: .report(report))
    host.nodes = report.nodes
    snapshot.hosts.append(host)
  }
  snapshot.backups = []
  snapshot.apiAddress = (address: "192.0.2.100", responds: true)
  return snapshot
}

extension HealthSnapshot {
  var ids: [String] { ClusterHealth(self).findings.map(\.id.rawValue) }

  mutating func edit(_ index: Int, _ change: (inout HostHealth) -> Void) {
    guard var report = hosts[index].report else { return }
    change(&report)
    hosts[index].response = .report(report)
  }

  mutating func powerOff(_ index: Int) {
    hosts[index].response = .unreachable("timed out")
    hosts[index].nodes[0].hasHeartbeat = false
    guard index < members.count else { return }
    (members[index].failure, members[index].servesReads) = ("timed out", false)
  }
}

@Suite struct `The cluster health checks` {
  private var snapshot = healthy()

  @Test(arguments: [(1, 0), (2, 0), (3, 1), (4, 1), (5, 2)])
  func `a healthy cluster has no findings`(members: Int, tolerance: Int) {
    let health = ClusterHealth(healthy(controlHosts: members))
    #expect(health.allFindings == [] && !health.needsAction)
    #expect(health.store.failureTolerance == tolerance)
  }

  @Test mutating func `a lost host is reported without separate findings for its member and node`()
  {
    snapshot.powerOff(1)
    let health = ClusterHealth(snapshot)
    #expect(snapshot.ids == ["HostUnreachable"])
    #expect(health.findings[0].message.hasSuffix("loses quorum if one more member fails"))
    #expect(health.allFindings.dropFirst().map(\.id) == [.memberDown, .nodeNotReady])
  }

  @Test
  mutating func `the causes of a lost quorum are listed before it, and unrelated faults after it`()
  {
    snapshot.powerOff(1)
    snapshot.powerOff(2)
    snapshot.members[0].servesReads = false
    for index in [0, 3] { snapshot.edit(index) { $0.reachesStore = false } }
    snapshot.edit(0) { $0.components[1].state = .notReady }
    snapshot.edit(3) { $0.disks = [.init(path: "/d", totalBytes: 1 << 30, availableBytes: 0)] }
    #expect(snapshot.ids == ["HostUnreachable", "HostUnreachable", "NoQuorum", "DiskFull"])
  }

  @Test(arguments: [true, false])
  mutating func `a member with a hung disk is reported as a disk fault, not a network fault`(
    servesReads: Bool
  ) {
    snapshot.members[1].errors = ["etcdserver: this member's disk is not responding"]
    snapshot.members[1].servesReads = servesReads
    #expect(snapshot.ids == ["MemberDown"])
    #expect(ClusterHealth(snapshot).findings[0].fix.hasPrefix("check the disk"))
  }

  @Test mutating func `a member with a hung disk does not count towards the failure tolerance`() {
    snapshot.members[1].errors = ["etcdserver: this member's disk is not responding"]
    var health = ClusterHealth(snapshot)
    #expect(health.store.failureTolerance == 0 && health.findings[0].severity == .warning)

    snapshot.members[2].errors = snapshot.members[1].errors
    health = ClusterHealth(snapshot)
    #expect(health.findings.map(\.severity) == [.critical, .critical])
    #expect(health.findings[0].message.hasSuffix("the store cannot accept writes"))
  }

  @Test
  mutating func `a component whose state could not be read from the store is reported as down`() {
    var sidecar = HealthSnapshot.Sidecar("s", command: "scheduler", finding: .schedulerDown)
    sidecar.state = .unknown
    snapshot.failedSidecars = [sidecar]
    #expect(snapshot.ids == ["SchedulerDown"] && ClusterHealth(snapshot).needsAction)
    #expect(ClusterHealth(snapshot).findings[0].fix.contains("could not be read"))
  }

  @Test mutating func `a member that only this host cannot reach is not reported as down`() {
    (snapshot.members[1].failure, snapshot.members[1].servesReads) = ("timed out", false)
    #expect(snapshot.ids == ["StoreUnreachable"])
    #expect(ClusterHealth(snapshot).store.failureTolerance == 1)
  }

  @Test mutating func `an outdated add-on is reported with its host, and needs no action`() throws {
    var record = AddOnRecord(try .named("monitoring"), host: "c2")
    (record.state, record.version) = (.enabled, 0)
    snapshot.addOns = [record]
    let health = ClusterHealth(snapshot)
    #expect(snapshot.ids == ["VersionsDiffer"] && !health.needsAction)
    #expect(health.findings.first?.fix.contains("'keelson addon enable monitoring' on c2") == true)
  }

  @Test mutating func `a worker that refuses connections has no host agent`() {
    snapshot.hosts[3].response = .refused
    snapshot.hosts[3].nodes[0].version = "1.4.0"
    #expect(snapshot.ids == ["HostAgentDown"])
  }

  @Test(arguments: [("1.4.10", false), ("1.3.0", false), ("1.2.0", true), ("1.5.0", true)])
  mutating func `a node more than one minor version behind is reported as version skew`(
    version: String, isFault: Bool
  ) {
    snapshot.edit(3) { $0.version = version }
    #expect(snapshot.ids == [isFault ? "VersionSkew" : "VersionsDiffer"])
  }

  @Test mutating func `a closed health port is not a fault, unless the kubelet port is closed too`()
  {
    snapshot.hosts[3].response = .unreachable("timed out")
    #expect(snapshot.ids == ["NotChecked"])
    snapshot.hosts[3].isKubeletPortUnreachable = true
    #expect(snapshot.ids == ["HostUnreachable"])
  }

  @Test mutating func `a wrong local clock is attributed to the local host`() {
    for index in 1...3 { snapshot.hosts[index].clockOffsetSeconds = -600 }
    let findings = ClusterHealth(snapshot).findings
    #expect(findings.map(\.message) == ["the clock of c1 is 10m ahead of the other hosts"])
  }

  @Test mutating func `a slow response is not reported as clock skew`() {
    snapshot.hosts[1].setClockOffset(sent: time(days: -1), received: time(days: 1))
    #expect(snapshot.ids == [])
  }

  @Test mutating func `a backup is too old after two intervals, unless its host just started`() {
    let day = Duration.seconds(86_400)
    snapshot.backups = [HostBackupStatus(host: "c2", interval: day, since: time(days: -2))]
    #expect(snapshot.ids == [])
    snapshot.backups = [HostBackupStatus(host: "c2", interval: nil, since: time(days: -9))]
    #expect(snapshot.ids == [])
    snapshot.backups = [HostBackupStatus(host: "removed", interval: day, since: time(days: -9))]
    #expect(snapshot.ids == [])
    snapshot.backups = [HostBackupStatus(host: "c2", interval: day, since: time(days: -3))]
    #expect(snapshot.ids == ["BackupTooOld"])
    snapshot.edit(1) { $0.uptimeSeconds = 5 }
    #expect(snapshot.ids == [])
  }

  @Test mutating func `an unencrypted backup is reported if any member encrypts its data`() {
    var record = HostBackupStatus(host: "c1", interval: .seconds(86_400), since: now)
    record.lastSuccess = .init(time: now, location: "/b", sizeBytes: 1, isEncrypted: false)
    snapshot.backups = HostBackupStatus(record.json).map { [$0] }
    #expect(snapshot.ids == [])
    snapshot.edit(1) { $0.encryptsStore = true }
    #expect(snapshot.ids == ["BackupNotEncrypted"])
  }

  @Test mutating func `a backup without some volumes is reported until a complete one follows`() {
    func record(_ host: String, days: Int64, omitted: Int) -> HostBackupStatus? {
      var record = HostBackupStatus(host: host, interval: .seconds(86_400), since: time(days: -1))
      record.lastSuccess = .init(
        time: time(days: days), location: "/b", sizeBytes: 1,
        omittedVolumes: OmittedVolumes(claims: (0..<omitted).map { "shop/db-\($0)" }))
      return HostBackupStatus(record.json)
    }
    snapshot.backups = [record("c1", days: -1, omitted: 12)].compactMap(\.self)
    let health = ClusterHealth(snapshot)
    #expect(snapshot.ids == ["BackupIncomplete"] && health.needsAction)
    #expect(health.findings[0].message.contains("12 PVCs (shop/db-0, "))
    #expect(health.json["backup"]?["summary"]?.string?.hasSuffix("db-9, and 2 more)") == true)
    snapshot.backups? += [record("c2", days: 0, omitted: 0)].compactMap(\.self)
    #expect(snapshot.ids == [])
  }

  @Test mutating func `the suggested fix for a lost host can be run on the remaining hosts`() {
    snapshot.powerOff(0)
    snapshot.hosts.swapAt(0, 3)
    #expect(ClusterHealth(snapshot).findings[0].fix.hasSuffix("'keelson hosts remove c1' on c2"))
    snapshot.powerOff(1)
    snapshot.members[2].servesReads = false
    for index in [0, 2] { snapshot.edit(index) { $0.reachesStore = false } }
    #expect(ClusterHealth(snapshot).findings[0].fix.contains("first recover the quorum"))
    #expect(!ClusterHealth(snapshot).text.contains("keelson restore"))
    snapshot.powerOff(2)
    let findings = ClusterHealth(snapshot).findings
    #expect(findings.count == 4 && findings.allSatisfy { $0.fix.contains("keelson restore FILE") })
    #expect(!ClusterHealth(snapshot).text.contains("hosts remove"))
  }

  @Test mutating func `a hung supervisor is reported instead of its stopped process`() throws {
    snapshot.edit(3) { ($0.hungSupervisorPID, $0.components[1].state) = (42, .notRunning) }
    snapshot.edit(3) { $0 = HostHealth($0.json) ?? $0 }
    #expect(snapshot.ids == ["SupervisorHung"])
    #expect(ClusterHealth(snapshot).findings[0].fix.hasPrefix("run 'kill -KILL 42' on n1"))
  }

  @Test mutating func `the suggested fix for a full store-only cluster uses keelson store up`() {
    snapshot.members[0].errors = ["memberID:1 alarm:NOSPACE "]
    (snapshot.members[0].sizeBytes, snapshot.startCommand) = (100, "keelson store up")
    #expect(ClusterHealth(snapshot).text.contains("'keelson store up --quota-backend-bytes 200'"))
  }

  @Test func `a certificate is expiring in the last sixth of its lifetime`() {
    let lifetime = CertificateLifetime(start: now, end: time(days: 60))
    let states = [-1, 49, 50, 60].map { lifetime.state(at: time(days: $0)) }
    #expect(states == [.notYetValid, .valid, .expiring, .expired])
  }

  @Test mutating func `text from another host is escaped`() {
    snapshot.edit(3) { $0.components = [.init(name: "a\"\\\n", kind: .dns, state: .notRunning)] }
    #expect(ClusterHealth(snapshot).metrics.hasSuffix(#"host="n1",subject="a\"\\\n"} 1"# + "\n"))
    #expect(ClusterHealth(snapshot).findings[0].message.contains(#"a"\  on n1"#))
  }

  @Test func `a host's health report is unchanged after encoding and decoding`() throws {
    let report = try #require(snapshot.hosts[0].report)
    #expect(HostHealth(try JSONValue(parsing: Bytes(report.json.text()))) == report)
  }

  @Test mutating func `no value in a host's health report crashes the health checks`() throws {
    let extremes: [JSONValue] = [
      .number(JSONNumber(Int64.max)), .number(JSONNumber(Int64.min)), 0, "", .null, [], [[]],
      "0000-01-01T00:00:00Z", "9999-12-31T23:59:59Z", "99999999999999999999.1", false,
      ["memberID:x alarm:NOSPACE "],
    ]
    func variants(_ value: JSONValue) -> [JSONValue] {
      let ofFields = (value.object?.members ?? []).flatMap { member in
        variants(member.value).map { variant -> JSONValue in
          var object = value.object ?? JSONObject()
          object[member.name] = variant
          return .object(object)
        }
      }
      return extremes + ofFields + (value[0].map(variants) ?? []).map { [$0] }
    }
    snapshot.members[1].failure = "timed out"
    let reports = variants(try #require(snapshot.hosts[1].report).json).compactMap(HostHealth.init)
    #expect(reports.count > 200)
    for report in reports {
      snapshot.hosts[1].response = .report(report)
      snapshot.hosts[1].setClockOffset(sent: now, received: now)
      let health = ClusterHealth(snapshot)
      #expect(health.json["needsAction"] == .bool(!health.text.contains("No problems found")))
    }
  }
}
