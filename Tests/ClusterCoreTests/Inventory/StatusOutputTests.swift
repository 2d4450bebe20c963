import Base
import EtcdAPI
import JSON
import Testing

@testable import ClusterCore

/// A fault of one host, and the ID that the manual lists for it.
private struct HostFault: Sendable, CustomTestStringConvertible {
  let id: String
  let apply: @Sendable (inout HostHealth) -> Void

  var testDescription: String { id }

  init(_ id: String, _ apply: @escaping @Sendable (inout HostHealth) -> Void) {
    (self.id, self.apply) = (id, apply)
  }

  init(_ id: String, _ kind: HostHealth.Component.Kind, _ state: HostHealth.Component.State) {
    self.init(id) { $0.components.append(.init(name: "x", kind: kind, state: state)) }
  }

  static let all: [HostFault] = [
    .init("HostStopped") { $0.uptimeSeconds = nil },
    .init("HostAddressChanged") { $0.hasAddress = false },
    .init("HostRemoved") { $0.registration = .removed },
    .init("HostNotRegistered") { $0.registration = .missing },
    .init("DuplicateCluster") { $0.otherCluster = IPv4Address("192.0.2.9") },
    .init("StoreUnreachable") { $0.reachesStore = false },
    .init("UnreadableKeys") { $0.unreadableKeys = 1 },
    .init("HistoryFailing") { $0.isHistoryFailing = true },
    .init("DiskFull") { $0.disks[0].lacksInodes = true },
    .init("DiskReadOnly") { $0.disks[0].failure = "read-only\u{1B}[2J" },
    .init("VirtualIPConflict") { $0.holdsAPIAddress = true },
    .init("NodeNotReady") { $0.nodes[0].notReady = "the runtime is down" },
    .init("NodePressure") { $0.nodes[0].pressures = ["MemoryPressure"] },
    .init("NodeAgentDown") { $0.nodes[0].hasHeartbeat = false },
    .init("ContainersUnavailable") { $0.nodes[0].containerFailure = "runc is missing" },
    .init("NetworkProblem") { $0.components[1].problems = ["no route"] },
    .init("CertificateInvalid") {
      $0.certificates += [.init(name: "b", isCA: true, lifetime: nil)]
    },
    .init("APIServerDown", .apiServer, .notReady), .init("DNSDown", .dns, .notRunning),
    .init("ControllerManagerDown", .controllerManager, .crashLooping),
    .init("SchedulerDown", .scheduler, .notResponding), .init("ProxyDown", .proxy, .notRunning),
    .init("AddOnDown", .addOn, .crashLooping), .init("HostAgentDown", .hostAgent, .notReady),
  ]
}

extension HealthSnapshot {
  /// Changes a host's report, and sends it through JSON as another host receives it.
  fileprivate mutating func inject(_ fault: HostFault, on index: Int) throws {
    var report = try #require(hosts[index].report)
    fault.apply(&report)
    let received = try #require(HostHealth(try JSONValue(parsing: Bytes(report.json.text()))))
    (hosts[index].response, hosts[index].nodes) = (.report(received), received.nodes)
  }

  fileprivate func row(of host: String) -> [String] {
    let rows = ClusterHealth(self).text.split(byte: "\n").map { $0.split(separator: " ") }
    return rows.first { $0.first.map(String.init) == host }?.map(String.init) ?? []
  }
}

@Suite struct `The output of keelson status` {
  private var snapshot = healthy()

  @Test(arguments: HostFault.all.indices)
  mutating func `has one finding with a fix for a single fault`(index: Int) throws {
    let fault = HostFault.all[index]
    try snapshot.inject(fault, on: 1)
    let health = ClusterHealth(snapshot)
    #expect(snapshot.ids == [fault.id])
    #expect(health.findings.allSatisfy { !$0.fix.isEmpty && $0.severity == .warning })
    #expect(health.text.hasSuffix("1 problem found.\n"))
  }

  @Test(arguments: 0..<40 as Range<UInt64>)
  mutating func `agrees in all formats, and hides a fault only behind its cause`(seed: UInt64)
    throws
  {
    var random = PRNG(seed: seed)
    // These faults replace other faults of the same host.
    let excluded = ["HostNotRegistered", "DiskReadOnly", "NodeAgentDown"]
    let faults = HostFault.all.filter { !excluded.contains($0.id) }.shuffled(using: &random).prefix(
      1 + random.randomBelow(6))
    for fault in faults { try snapshot.inject(fault, on: 1 + random.randomBelow(3)) }
    let health = ClusterHealth(snapshot)
    let (text, json, metrics) = (health.text, health.json, health.metrics)
    func values(_ list: String, _ field: String) -> Set<String> {
      Set(json[list]?.array?.compactMap { $0[field]?.string } ?? [])
    }
    let (shown, hidden) = (values("findings", "id"), values("consequences", "id"))
    #expect(shown.union(hidden).isSuperset(of: faults.map(\.id)))
    #expect(shown.isSuperset(of: values("consequences", "cause")))
    #expect(shown.union(hidden).allSatisfy { text.contains(" \($0): ") == shown.contains($0) })
    #expect(shown.union(hidden).allSatisfy { metrics.contains("id=\"\($0)\"") })
    #expect(json["needsAction"] == true && metrics.contains("\nkeelson_status_needs_action 1\n"))
    #expect(!text.contains("No problems") && !text.utf8.contains(0x1B))
  }

  @Test mutating func `repeats no series, because Prometheus would reject the scrape`() {
    snapshot.edit(1) { $0.components[1].problems = ["no route to c1", "no route to c3"] }
    let series = ClusterHealth(snapshot).metrics.split(byte: "\n").filter { $0.contains("{") }
    #expect(snapshot.ids.count == 2 && series.count == 1)
  }

  @Test mutating func `does not call unchecked parts healthy`() {
    func conclusion(_ change: (inout HealthSnapshot) -> Void) -> String {
      var changed = snapshot
      change(&changed)
      #expect(ClusterHealth(changed).metrics.contains("\nkeelson_status_needs_action 0\n"))
      return ClusterHealth(changed).text.split(byte: "\n").last.map(String.init) ?? ""
    }
    #expect(conclusion { _ in } == "No problems found.")
    #expect(conclusion { $0.omitsOtherHosts = true }.contains("on this host"))
    #expect(conclusion { $0.usesCNIPlugins = true }.contains("not tested"))
    #expect(conclusion { $0.hosts[3].response = .unreachable("") }.contains("not be checked"))
  }

  @Test mutating func `shows the fullest disk, the median offset and the first expiry of a host`() {
    for (index, offset) in [0, 10, 10, 7].enumerated() {
      snapshot.hosts[index].clockOffsetSeconds = Int64(offset)
    }
    snapshot.edit(1) { report in
      report.disks.append(.init(path: "/e", totalBytes: 4 << 30, availableBytes: 3 << 29))
      for (days, isCA) in [(40, false), (900, true), (300, true)] as [(Int64, Bool)] {
        let end = WallTime(milliseconds: report.time.milliseconds + days * 86_400_000)
        let lifetime = CertificateLifetime(start: report.time, end: end)
        report.certificates.append(.init(name: "c", isCA: isCA, lifetime: lifetime))
      }
    }
    let expected = ["c2", "OK", "1.4.0", "Ready", "1.5", "GiB", "+3s", "40d", "300d"]
    #expect(snapshot.row(of: "c2") == expected && snapshot.row(of: "c1").contains("-7s"))
  }

  @Test mutating func `shows nothing as known about a lost host, although its heartbeat remains`() {
    snapshot.powerOff(1)
    snapshot.hosts[1].nodes[0].hasHeartbeat = true
    #expect(snapshot.row(of: "c2") == ["c2", "HostUnreachable"] + Array(repeating: "?", count: 6))
    let host = ClusterHealth(snapshot).json["hosts"]?[1]
    #expect(host?["report"] == .null && host?["clockOffsetSeconds"] == .null)
  }

  @Test mutating func `counts the ready nodes of a host, and lists their conditions`() {
    var second = NodeHealth(name: "n2", hasHeartbeat: true)
    (second.notReady, second.pressures) = ("starting", ["DiskPressure"])
    snapshot.hosts[3].nodes.append(second)
    #expect(snapshot.row(of: "n1").joined(separator: " ").contains("1/2 Ready,DiskPressure"))
  }

  @Test(
    arguments: [
      (100 << 10, 1024, nil), (100 << 10, 1023, "DiskAlmostFull"), (1000, 100, nil),
      (1000, 99, "DiskAlmostFull"), (100 << 10, 64, "DiskAlmostFull"), (100 << 10, 63, "DiskFull"),
      (1000, 10, "DiskAlmostFull"), (1000, 9, "DiskFull"),
    ] as [(Int64, Int64, String?)])
  mutating func `reports a disk that is below both the relative and the absolute limit`(
    totalMebibytes: Int64, freeMebibytes: Int64, id: String?
  ) {
    snapshot.edit(3) {
      $0.disks = [
        .init(path: "/d", totalBytes: totalMebibytes << 20, availableBytes: freeMebibytes << 20)
      ]
    }
    #expect(snapshot.ids.first == id)
  }

  @Test mutating func `on a removed and stopped host, says only that it was removed`() {
    for index in 1...3 { snapshot.powerOff(index) }
    snapshot.edit(0) { ($0.uptimeSeconds, $0.registration) = (nil, .removed) }
    #expect(snapshot.ids == ["HostRemoved"])
    snapshot.edit(0) { $0.replacedBy = IPv4Address("192.0.2.9") }
    #expect(snapshot.ids == ["HostReplaced"] && ClusterHealth(snapshot).text.contains("192.0.2.9"))
  }

  @Test mutating func `makes the cause of a virtual IP outage critical, and shows both`() throws {
    snapshot.apiAddress = (address: "192.0.2.100", responds: false)
    try snapshot.inject(.init("APIServerDown", .apiServer, .notRunning), on: 0)
    #expect(snapshot.ids == ["APIServerDown", "VirtualIPDown"])
    #expect(ClusterHealth(snapshot).findings.allSatisfy { $0.severity == .critical })
  }
}

@Suite struct `The findings that keelson why shows` {
  private var snapshot = healthy()

  private func ids(_ kind: String, name: String = "x", node: String = "") -> [String] {
    ClusterHealth(snapshot).findings(about: kind, namespace: "a", name: name, node: node)
      .map(\.id.rawValue)
  }

  @Test(arguments: [
    (OperationalProblem.Kind.podNetwork, ["node", "pod", "service", "ingress", "httproute"]),
    (.clusterDNS, ["node", "pod", "service"]), (.ingress, ["node", "ingress", "httproute"]),
    (.notification, []),
  ])
  mutating func `are those that can affect the kind of object`(
    problem: OperationalProblem.Kind, affected: [String]
  ) {
    snapshot.edit(3) { $0.problems = [.init(.init(problem, "failed", fix: "fix it"), of: "p")] }
    let kinds = ["node", "pod", "service", "ingress", "httproute", "configmap"]
    #expect(kinds.filter { !ids($0, name: "n1", node: "n1").isEmpty } == affected)
    #expect(ids("node", name: "c1") == [] && ids("pod", node: "c1") == [] && ids("pod") == [])
  }

  @Test mutating func `include the faults of a node's host, but not of its other work`() {
    snapshot.edit(1) { ($0.isHistoryFailing, $0.disks[0].lacksInodes) = (true, true) }
    snapshot.powerOff(3)
    #expect(ids("node", name: "c2") == ["DiskFull"])
    #expect(ids("node", name: "n1") == ["HostUnreachable"])
  }

  @Test mutating func `apply to all nodes of a single-host cluster`() {
    snapshot = healthy(controlHosts: 1)
    snapshot.hosts.removeLast()
    snapshot.edit(0) { $0.problems = [.init(.init(.podNetwork, "failed", fix: "f"), of: "p")] }
    #expect(ids("pod", node: "n7") == ["PodNetworkDown"] && ids("pod") == [])
  }
}

@Suite struct `A health report from another release` {
  private func decode(_ name: String, _ value: JSONValue) throws -> HostHealth? {
    var object = try #require(healthy().hosts[1].report?.json.object)
    object[name] = value
    return HostHealth(.object(object))
  }

  @Test func `does not make an unknown component or problem look healthy`() throws {
    let fields: JSONValue = ["name": "x", "kind": "future", "state": "future", "message": "m"]
    for (list, id) in [("components", "AddOnDown"), ("problems", "ComponentProblem")] {
      var snapshot = healthy()
      snapshot.hosts[1].response = .report(try #require(try decode(list, [fields])))
      #expect(snapshot.ids == [id])
    }
  }

  @Test(arguments: ["members", "components", "nodes", "disks", "certificates"])
  func `is rejected if an entry that could be a fault is unreadable`(list: String) throws {
    #expect(try decode(list, []) != nil && decode(list, [["future": 1]]) == nil)
  }

  @Test func `keeps the known items of an inventory with a new kind`() throws {
    let items: JSONValue = [["kind": "future", "name": "x"], HostInventory.Item.image("a").json]
    #expect(try decode("inventory", items)?.inventory == HostInventory([.image("a")]))
  }
}

@Suite struct `The health of the store` {
  private var snapshot = healthy()

  @Test(arguments: 1...7)
  func `tolerates exactly the failures that leave a majority of the voters`(voters: Int) {
    for failed in 0...(voters - 1) / 2 {
      var members = healthy(controlHosts: voters + 1).members
      members[voters].isVoter = false
      for index in 0..<failed { members[index].servesReads = false }
      let survivable = (0...voters).last { 2 * (voters - failed - $0) > voters }
      #expect(StoreHealth(members: members).failureTolerance == survivable)
    }
  }

  @Test func `is unknown if the only queried member serves no reads`() {
    var member = snapshot.members[0]
    member.servesReads = false
    let local = StoreHealth(members: [member], isComplete: false)
    #expect(local.hasQuorum == nil && local.failureTolerance == nil && !local.mayBeElecting)
    #expect(StoreHealth(members: [member], isComplete: false, isReachable: true).hasQuorum == true)
  }

  @Test(arguments: [(nil, true), (MemberHealth.slowResponse, true), ("refused", false)])
  func `may be in an election only while a majority runs`(failure: String?, isElecting: Bool) {
    var members = snapshot.members
    for index in members.indices { members[index].servesReads = false }
    (members[1].failure, members[2].failure) = (failure, "refused")
    #expect(StoreHealth(members: members).mayBeElecting == isElecting)
  }

  @Test mutating func `does not name a partitioned member as the leader`() {
    (snapshot.members[0].servesReads, snapshot.members[2].isLeader) = (false, true)
    #expect(ClusterHealth(snapshot).json["store"]?["leader"] == "c3-store")
    #expect(snapshot.ids == ["MemberIsolated"])
  }

  @Test mutating func `is almost full when one member uses 80% of its own quota`() {
    (snapshot.members[2].sizeBytes, snapshot.members[2].quotaBytes) = (40, 50)
    #expect(snapshot.ids == ["StoreAlmostFull"])
    snapshot.members[2].quotaBytes = 0
    #expect(snapshot.ids == [])
  }

  @Test(arguments: [94, 95])
  mutating func `has one NOSPACE finding, which advises deletion from 95%`(size: Int64) throws {
    for index in 0..<3 {
      snapshot.members[index].errors = ["memberID:1 alarm:NOSPACE ", "memberID:2 alarm:NOSPACE "]
    }
    snapshot.members[1].sizeBytes = size
    let finding = try #require(ClusterHealth(snapshot).findings.first)
    #expect(snapshot.ids == ["StoreNoSpace"] && finding.severity == .critical)
    #expect(finding.fix.contains("delete large objects") == (size == 95))
  }

  @Test(arguments: [("CORRUPT", "StoreCorrupt"), ("FUTURE", "StoreAlarm")])
  mutating func `attributes an alarm to the affected member, not to those that report it`(
    alarm: String, id: String
  ) {
    for index in 0..<3 {
      var status = StatusResponse()
      status.header = ResponseHeader(revision: 7)
      status.header?.memberID = UInt64(254 + index)
      (status.leader, status.errors) = (256, ["memberID:255 alarm:\(alarm) "])
      snapshot.members[index].update(from: status)
    }
    let health = ClusterHealth(snapshot)
    #expect(snapshot.ids == [id] && health.findings.map(\.host) == ["c2"])
    #expect(health.store.leader?.host == "c3" && health.json["store"]?["alarms"] == [alarm.json])
  }
}
