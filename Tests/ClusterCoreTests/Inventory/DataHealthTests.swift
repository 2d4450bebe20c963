import AddOnBundles
import Base
import JSON
import KubeClientCore
import NodeAgentCore
import Objects
import ReconcilerKit
import Testing

@testable import ClusterCore

extension HealthSnapshot {
  fileprivate mutating func setObjects(_ list: InventoryObject...) throws {
    let ready: JSONValue = ["status": ["conditions": [["type": "Ready", "status": "True"]]]]
    let nodes = hosts.flatMap { $0.report?.nodes ?? $0.nodes }
      .map { InventoryObject(.node, "Node", $0.name, ready) }
    objects = ClusterView(try (nodes + list).map { try $0.stored })
  }

  fileprivate var firstFinding: HealthFinding {
    get throws { try #require(ClusterHealth(self).findings.first) }
  }
}

@Suite struct `The health checks of volumes` {
  private var snapshot = healthy()

  private mutating func addDirectory(_ name: String, isNew: Bool = false) {
    var item = HostInventory.Item(.volume, name, detail: "n1")
    item.isNew = isNew
    snapshot.edit(3) { $0.inventory = HostInventory.decode([item.json]) ?? HostInventory() }
  }

  @Test mutating func `report a claim on a node that has left, with the ways to recover it`() throws
  {
    try snapshot.setObjects(.volume("pvc-1", on: "gone", claim: "shop/db"))
    let (health, fix) = (ClusterHealth(snapshot), try snapshot.firstFinding.fix)
    #expect(snapshot.ids == ["ClaimWithoutHost"] && health.needsAction)
    #expect(fix.contains("join it again as gone") && fix.contains("--claim shop/db"))
    let kind = "persistentvolumeclaim"
    #expect(health.findings(about: kind, namespace: "shop", name: "db", node: "").count == 1)
    #expect(health.findings(about: kind, namespace: "blog", name: "db", node: "").isEmpty)
  }

  @Test mutating func `do not report the claim of a host that is only down`() throws {
    try snapshot.setObjects(.volume("pvc-1", on: "n1", claim: "shop/db"))
    snapshot.powerOff(3)
    #expect(snapshot.ids == ["HostUnreachable"])
  }

  @Test(arguments: [("own", "other"), ("other", "own")])
  mutating func `accept a Node without a host, by its name or its hostname label`(
    name: String, label: String
  ) throws {
    let metadata: JSONValue = ["labels": ["kubernetes.io/hostname": .string(label)]]
    try snapshot.setObjects(
      .volume("pvc-1", on: "own", claim: "shop/db"),
      .init(.node, "Node", name, ["metadata": metadata]))
    #expect(snapshot.ids == [])
  }

  @Test mutating func `report a claim on a host that has lost its node role`() throws {
    var report = try #require(snapshot.hosts[1].report)
    report.nodes = []
    snapshot.hosts[1] = ObservedHost(
      name: "c2", address: "192.0.2.2", roles: [.store, .controlPlane], response: .report(report))
    try snapshot.setObjects(.volume("pvc-1", on: "c2", claim: "shop/db"))
    #expect(snapshot.ids == ["ClaimWithoutHost"])
  }

  @Test mutating func `ignore a released volume of a node that has left`() throws {
    try snapshot.setObjects(.volume("pvc-1", on: "gone", claim: "shop/db", phase: "Released"))
    #expect(snapshot.ids == [])
  }

  @Test mutating func `show the path of a copy that a moved volume has left behind`() throws {
    addDirectory("pvc-1")
    try snapshot.setObjects(.volume("pvc-1", on: "c1", claim: "shop/db"))
    #expect(snapshot.ids == ["DataWithoutClaim"] && !ClusterHealth(snapshot).needsAction)
    #expect(try snapshot.firstFinding.message.contains("/d/nodes/n1/volumes/pvc-1 on n1"))
  }

  @Test(arguments: ["Bound", "Released", "Available"])
  mutating func `never suggest deleting data that has a PersistentVolume`(phase: String) throws {
    addDirectory("pvc-1")
    try snapshot.setObjects(.volume("pvc-1", on: "n1", claim: "shop/db", phase: phase))
    #expect(snapshot.ids == [])
  }

  @Test mutating func `never suggest deleting data that is attached under another name`() throws {
    addDirectory("pvc-1")
    let fields: JSONValue = [
      "metadata": ["annotations": ["keelson.dev/node": "n1"]],
      "spec": ["local": ["path": "/d/nodes/n1/volumes/pvc-1/data"]],
    ]
    try snapshot.setObjects(.init(.persistentVolume, "PersistentVolume", "recovered", fields))
    #expect(snapshot.ids == [])
  }

  @Test mutating func `never suggest deleting data whose PersistentVolume may exist`() throws {
    addDirectory("pvc-1")
    #expect(snapshot.objects == nil && snapshot.ids == [])
    try snapshot.setObjects()
    #expect(snapshot.ids == ["DataWithoutClaim"])
    addDirectory("pvc-1", isNew: true)
    #expect(snapshot.ids == [])
  }

  @Test(arguments: [(true, 60, []), (false, 1, []), (false, 60, ["ClaimWithoutData"])])
  mutating func `report a claim whose node lacks its data, unless it is new`(
    hasData: Bool, ageSeconds: Int64, ids: [String]
  ) throws {
    if hasData {
      addDirectory("pvc-1")
    } else {
      snapshot.edit(3) { $0.inventory = HostInventory() }
    }
    let volume = InventoryObject.volume("pvc-1", on: "n1", claim: "shop/db")
    var fields = try #require(volume.json.object)
    let created = ClusterHealth(snapshot).now.later(by: .seconds(-ageSeconds))
    fields.editMember("metadata") { $0["creationTimestamp"] = created.json }
    try snapshot.setObjects(.init(.persistentVolume, "PersistentVolume", "pvc-1", .object(fields)))
    #expect(snapshot.ids == ids)
  }

  @Test mutating func `explain to its pods why a claim is blocked`() throws {
    addDirectory("pvc-1")
    try snapshot.setObjects(try .blockedVolume("pvc-1", on: "n1", claim: "shop/db"))
    let findings = ClusterHealth(snapshot).findings(
      about: "pod", namespace: "shop", name: "db-0", node: "", claims: ["db"])
    #expect(findings.map(\.id) == [.claimMoving])
  }

  @Test mutating func `report a deleted Node whose agent is running`() throws {
    snapshot.objects = ClusterView()
    #expect(try snapshot.firstFinding.fix.contains("keelson up --restart"))
  }
}

@Suite struct `The health check of the CA keys` {
  @Test(arguments: [(3, 1, true), (5, 1, true), (3, 2, false), (2, 1, false), (1, 1, false)])
  func `reports a single holder only if the store survives its loss`(
    members: Int, holders: Int, isReported: Bool
  ) throws {
    var snapshot = healthy(controlHosts: members)
    for index in holders..<members {
      let host = snapshot.hosts[index]
      snapshot.hosts[index] = ObservedHost(
        name: host.name, address: host.address, roles: [.store, .node], response: host.response)
    }
    try snapshot.setObjects()
    #expect(snapshot.ids == (isReported ? ["SingleCAHolder"] : []))
    #expect(!ClusterHealth(snapshot).needsAction)
    snapshot.edit(1) { $0.inventory = HostInventory([.init(.caKeys, "pki")]) }
    #expect(snapshot.ids == [])
  }
}

@Suite struct `The health checks of add-ons` {
  private var snapshot = healthy()

  init() throws {
    var record = AddOnRecord(try .named("registry"), host: "c2")
    record.state = .enabled
    record.objects = [
      APIObjectReference("v1", "Service", namespace: "r", name: "web"),
      APIObjectReference("apps/v1", "Deployment", namespace: "r", name: "web"),
    ]
    snapshot.addOns = [record]
  }

  private mutating func setDeployment(ready: Int) throws {
    let status: JSONValue = ["replicas": 2, "updatedReplicas": 2, "readyReplicas": .integer(ready)]
    let fields: JSONValue = ["spec": ["replicas": 2], "status": status]
    try snapshot.setObjects(.init(.deployment, "Deployment", version: "apps/v1", "r/web", fields))
  }

  @Test(arguments: 0...2)
  mutating func `report a Deployment only if none of its pods is ready`(ready: Int) throws {
    try setDeployment(ready: ready)
    #expect(snapshot.ids == (ready == 0 ? ["AddOnDown"] : []))
  }

  @Test mutating func `report a deleted Deployment, but not one that could not be read`() throws {
    #expect(snapshot.ids == [])
    try snapshot.setObjects()
    let finding = try snapshot.firstFinding
    #expect(finding.subject == "registry" && finding.message.contains("missing"))
    #expect(finding.fix.contains("'keelson why deployment/web -n r'"))
  }

  @Test mutating func `give the pods time to start after the host has started`() throws {
    try setDeployment(ready: 0)
    snapshot.edit(0) { $0.uptimeSeconds = 10 }
    #expect(snapshot.ids == [])
  }

  @Test mutating func `report an add-on whose host has left, even if its pods run`() throws {
    try setDeployment(ready: 2)
    snapshot.addOns[0].host = "gone"
    #expect(snapshot.ids == ["AddOnDown"])
    #expect(try snapshot.firstFinding.fix.contains("'keelson addon enable registry'"))
    // The record of a single-host cluster names no host.
    snapshot.addOns[0].host = ""
    #expect(snapshot.ids == [])
  }

  @Test(arguments: [AddOnRecord.State.enabling, .disabling, .disabled])
  mutating func `ignore an add-on that is not enabled`(state: AddOnRecord.State) throws {
    try setDeployment(ready: 0)
    (snapshot.addOns[0].state, snapshot.addOns[0].host) = (state, "gone")
    snapshot.addOns[0].version = 0
    #expect(snapshot.ids == [])
  }
}

@Suite struct `The degradations of a host` {
  private var snapshot = healthy()
  private var plan = ClusterPlan(token: "t", members: [], nodes: ["n1"])

  init() {
    (plan.nodeSettings.runtime, plan.network.hostNodeCount) = (.containers, 1)
  }

  private mutating func findings(asRoot: (String, String)? = nil) -> [HealthFinding] {
    snapshot.edit(3) { [plan] in
      $0.setDegradations(of: plan, runningAsRoot: asRoot)
      $0 = HostHealth($0.json) ?? $0
    }
    return ClusterHealth(snapshot).findings
  }

  @Test mutating func `a lost cluster network needs action until it is back`() {
    let lost = findings()
    #expect(lost.map(\.id) == [.componentDegraded] && lost.map(\.severity) == [.warning])
    #expect(lost.first?.host == "n1")
    plan.network.isOn = true
    #expect(findings() == [])
  }

  @Test(arguments: ["never had one", "has no node", "runs no containers"])
  mutating func `a host that needs no cluster network does not miss it`(reason: String) {
    switch reason {
    case "never had one": plan.network.hostNodeCount = nil
    case "has no node": plan.nodes = []
    default: plan.nodeSettings.runtime = .process
    }
    #expect(findings() == [])
  }

  @Test mutating func `a component that runs as root is information, and hides no fault`() {
    let found = findings(asRoot: ("dns runs as root", "create the user"))
    #expect(found.map(\.severity) == [.warning, .info])
    #expect(found.last?.message == "dns runs as root on n1" && found.last?.fix == "create the user")
  }
}

@Suite struct `The health checks of scheduled backups` {
  private var snapshot = healthy()

  private func time(hoursAgo hours: Int64) -> WallTime {
    WallTime(milliseconds: ClusterHealth(healthy()).now.milliseconds - hours * 3_600_000)
  }

  /// The status of a host that takes a backup every six hours.
  private func status(_ host: String, succeeded hours: Int64 = 1) -> HostBackupStatus {
    var status = HostBackupStatus(
      host: host, interval: .seconds(6 * 3600), since: time(hoursAgo: 1000))
    status.lastSuccess = .init(time: time(hoursAgo: hours), location: "/b/\(host)", sizeBytes: 1)
    return status
  }

  private var summary: String { ClusterHealth(snapshot).json["backup"]?["summary"]?.string ?? "" }

  @Test(arguments: [(12, false), (13, true)])
  mutating func `the newest backup of any host must be at most two intervals old`(
    hours: Int64, isTooOld: Bool
  ) {
    snapshot.backups = [status("c1", succeeded: 500), status("c2", succeeded: hours)]
    #expect(snapshot.ids == (isTooOld ? ["BackupTooOld"] : []))
    #expect(ClusterHealth(snapshot).json["backup"]?["ageSeconds"]?.int64 == hours * 3600)
    #expect(summary.contains("\(hours)h ago, /b/c2"))
  }

  @Test mutating func `a wrong local clock does not make a backup too old`() {
    snapshot.backups = [status("c2")]
    snapshot.edit(0) { [ahead = time(hoursAgo: -48)] in $0.time = ahead }
    for index in 1...3 { snapshot.hosts[index].clockOffsetSeconds = -48 * 3600 }
    #expect(snapshot.ids == ["ClockSkew"] && summary.hasPrefix("60m ago"))
  }

  @Test mutating func `a failure is reported with its reason, and explains the missing backups`()
    throws
  {
    var failed = status("c2", succeeded: 50)
    failed.lastFailure = .init(time: time(hoursAgo: 3), message: "access denied", count: 8)
    snapshot.backups = [failed]
    #expect(ClusterHealth(snapshot).allFindings.map(\.cause) == [nil, .backupFailed])
    #expect(try snapshot.firstFinding.message.contains("c2 failed 3h ago: access denied"))
    snapshot.backups = [failed, status("c1")]
    #expect(snapshot.ids == ["BackupFailed"])
    snapshot.backups?[0].interval = nil
    #expect(snapshot.ids == [])
  }

  @Test mutating func `missing add-on data is reported although another host's backup is newer`()
    throws
  {
    var partial = status("c2")
    partial.lastSuccess = .init(
      time: time(hoursAgo: 2), location: "/b", sizeBytes: 1, omittedData: ["the data of acme"])
    snapshot.backups = [status("c1"), partial]
    #expect(snapshot.ids == ["BackupIncomplete"])
    #expect(try snapshot.firstFinding.message.contains("c2 does not contain the data of acme"))
  }

  @Test mutating func `a pause is reported once, and a missing key export for each host`() {
    var (paused, waiting) = ([status("c1"), status("c2")], [status("c1"), status("c2")])
    for index in 0..<2 { (paused[index].isPaused, waiting[index].awaitsKeyExport) = (true, true) }
    snapshot.backups = paused
    #expect(snapshot.ids == ["BackupsPaused"])
    snapshot.backups = waiting
    let findings = ClusterHealth(snapshot).findings
    #expect(findings.map(\.host) == ["c1", "c2"])
    #expect(findings.allSatisfy { $0.id == .backupsPaused && $0.fix.contains("export-key") })
  }

  @Test(arguments: [TestRestoreResult.Outcome.passed, .skipped, .failed])
  mutating func `only a failed rehearsal needs action`(outcome: TestRestoreResult.Outcome) {
    var rehearsed = status("c1")
    rehearsed.lastTestRestore = .init(outcome, time: time(hoursAgo: 5), "details")
    snapshot.backups = [rehearsed]
    #expect(snapshot.ids == (outcome == .failed ? ["BackupRehearsalFailed"] : []))
    #expect(ClusterHealth(snapshot).text.contains("\(outcome.rawValue) 5h ago: details"))
  }

  @Test mutating func `the summary does not suggest more safety than there is`() {
    snapshot.backups = nil
    #expect(summary == "unknown")
    snapshot.backups = []
    #expect(summary.hasPrefix("none"))
    snapshot.backups = [status("removed")]
    #expect(summary.contains("no scheduled backups"))
    snapshot.backups = [status("c1")]
    snapshot.backups?[0].needsKeyExport = true
    #expect(summary.contains("export-key") && !summary.contains("no scheduled backups"))
  }
}
