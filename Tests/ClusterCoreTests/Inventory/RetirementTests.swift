import AddOnBundles
import Base
import EtcdAPI
import JSON
import KubeClientCore
import Testing

@testable import ClusterCore
@testable import Simulator

@Suite struct `Retiring a host` {
  private let hosts: InventoryCluster
  private var cluster: TestCluster { hosts.cluster }

  init() throws { hosts = try InventoryCluster() }

  /// Gives h2 each kind of data.
  private static func addData(to hosts: InventoryCluster) throws {
    hosts[items: 2] = [.init(.addOn, "acme"), .image("app:1"), .init(.backup, "h2-monday")]
    hosts.addVolume(of: "shop/db", on: "h2")
    try hosts.setAddOn("acme", on: "h2")
  }

  private static func hasMovedData(_ hosts: InventoryCluster) -> Bool {
    hosts[items: 3] == [.image("app:1")] && hosts.node(of: "shop/db") == "h3"
      && [0, 1].contains {
        hosts[items: $0].contains(.init(.backup, "h2-monday"))
          && hosts[items: $0].contains(.init(.addOn, "acme"))
          && hosts.host(ofAddOn: "acme") == "h\($0)"
      }
  }

  /// Returns the error of a retirement that must fail before it changes anything.
  private func refusal(of host: Int, to node: String? = nil, on local: Int = 0) throws -> String {
    let revision = cluster.store.revision
    let failure = cluster.failure(
      of: try hosts.retirement(of: host, to: node, on: local), on: local)
    #expect(cluster.store.revision == revision && hosts.dataEffects.isEmpty)
    return failure
  }

  // MARK: - Moving the data

  @Test func `moves each kind of data, and removes the host with its member`() throws {
    try Self.addData(to: hosts)
    try hosts.retire(2, to: "h3")
    #expect(Self.hasMovedData(hosts) && !hosts.isMember(2))
    #expect(cluster.store.voters.map(\.name) == ["h0-store", "h1-store"])
    #expect(hosts[retirementOf: 2] == nil)
    #expect(cluster.output.contains("run 'keelson reset' on h2"))
    #expect(cluster.output.contains("tolerates no failure"))
  }

  @Test func `makes the recipient's host agent copy the data without a further command`() throws {
    let live = try TestCluster(joining: [.node])
    live.world.hosts[1].disk.inventory = [.image("app:1")]
    try live.run(RetirementRequest("h1", on: live.plan()).steps, killedAfter: 200)
    #expect(live.world.hosts[0].disk.inventory == [.image("app:1")])
    #expect(live.store.records.hostList.hosts.map(\.name) == ["h0"])
  }

  @Test func `loses nothing if it is killed after any effect, and continues when repeated`() throws
  {
    try Self.addData(to: hosts)
    let start = cluster.world
    try hosts.retire(2, to: "h3")
    for limit in cluster.effects.indices {
      let trial = try InventoryCluster(start)
      #expect(throws: TestCluster.Interruption.self) {
        try trial.retire(2, to: "h3", killedAfter: limit)
      }
      let hasMember = trial.cluster.store.voters.count == 3
      #expect(hasMember && trial.isMember(2) || Self.hasMovedData(trial), "after \(limit)")
      if trial.isMember(2) { try trial.retire(2, to: "h3") }
      #expect(Self.hasMovedData(trial) && !trial.isMember(2), "after \(limit)")
      #expect(trial.cluster.store.voters.count == 2, "after \(limit)")
    }
  }

  @Test func `cordons the node and copies the images before any pod stops`() throws {
    try Self.addData(to: hosts)
    var checked: [String] = []
    hosts.script = { [unowned hosts] effect, _ in
      guard ["data.moveClaims", "data.evictPods"].contains(effect.name) else { return false }
      #expect(hosts.isCordoned(2) && hosts[items: 3] == [.image("app:1")])
      checked.append(effect.name)
      return false
    }
    try hosts.retire(2, to: "h3")
    #expect(checked == ["data.moveClaims", "data.evictPods"])
  }

  @Test func `also moves the data that appears while the pods are evicted`() throws {
    hosts.script = { [unowned hosts] effect, _ in
      if case .data(.evictPods) = effect { try Self.addData(to: hosts) }
      return false
    }
    try hosts.retire(2, to: "h3")
    #expect(Self.hasMovedData(hosts) && !hosts.isMember(2))
  }

  @Test(arguments: 0..<5 as Range<UInt64>)
  func `moves each claim once, together with the other claims of its pods`(seed: UInt64) throws {
    var random = PRNG(seed: seed)
    let names = (0..<7).map { "c\($0)" }
    for name in names { hosts.addVolume(of: "shop/" + name, on: "h4") }
    let pods = (0..<4).map { _ in Array(names.shuffled(using: &random).prefix(2)) }
    for (index, claims) in pods.enumerated() {
      hosts.add(.pod("shop/p\(index)", on: "h4", claims: claims))
    }
    try hosts.retire(4)
    #expect(hosts.movedClaims.joined().sorted() == names.map { "shop/" + $0 })
    for claims in pods {
      #expect(hosts.movedClaims.contains { Set($0).isSuperset(of: claims.map { "shop/" + $0 }) })
    }
  }

  @Test func `moves claims separately if no running pod uses them together`() throws {
    for claim in ["shop/a", "shop/b"] { hosts.addVolume(of: claim, on: "h4") }
    hosts.add(
      .pod("shop/done", on: "h4", claims: ["a", "b"], phase: "Succeeded"),
      .pod("blog/other", on: "h3", claims: ["a", "b"]))
    try hosts.retire(4)
    #expect(hosts.movedClaims == [["shop/a"], ["shop/b"]])
  }

  @Test func `moves the registry's volume to the new host of its add-on`() throws {
    let claim = try #require(AddOn.registrySecret.namespace) + "/data"
    hosts.addVolume(of: claim, on: "h2")
    try hosts.setAddOn("registry", on: "h2")
    try hosts.retire(2, to: "h3")
    #expect(["h0", "h1"].contains(hosts.node(of: claim)))
    #expect(hosts.node(of: claim) == hosts.host(ofAddOn: "registry"))
  }

  @Test func `can remove the host on which it runs`() throws {
    hosts[items: 0] = [.image("app:1")]
    try hosts.retire(0, to: "h4")
    #expect(!hosts.isMember(0) && hosts[items: 4] == [.image("app:1")])
  }

  // MARK: - Failures

  @Test(arguments: [HostInventory.Item.image("app:1"), .init(.backup, "b")])
  func `keeps the host for as long as a copy is missing`(item: HostInventory.Item) throws {
    hosts[items: 2] = [item]
    // A copy on a host that is not the recipient does not count.
    hosts[items: 4] = [item]
    hosts.runsRecipients = false
    #expect(throws: InventoryCluster.Stall.self) { try hosts.retire(2, to: "h3") }
    #expect(hosts.isMember(2) && !cluster.names.contains("data.evictPods"))
  }

  @Test(arguments: [("h2", AddOnRecord.State.enabled), ("h2", .enabling), ("h1", .enabling)])
  func `keeps the host until its add-on is enabled on the recipient`(
    owner: String, state: AddOnRecord.State
  ) throws {
    try hosts.setAddOn("acme", on: owner, state: state)
    hosts.runsRecipients = false
    #expect(throws: InventoryCluster.Stall.self) { try hosts.retire(2, to: "h1") }
    #expect(hosts.isMember(2))
  }

  @Test(arguments: ["data.moveClaims", "data.evictPods"])
  func `keeps the host if a claim or a pod cannot move`(failing: String) throws {
    try Self.addData(to: hosts)
    hosts.script = { effect, _ in
      if effect.name == failing { throw CommandError("it is stuck") }
      return false
    }
    #expect(cluster.failure(of: try hosts.retirement(of: 2)).contains("it is stuck"))
    #expect(hosts.isMember(2) && cluster.store.voters.count == 3)
  }

  @Test(arguments: ["h4", "h3"])
  func `does not mistake a host that stops responding for one without data`(name: String) throws {
    hosts[items: 4] = [.image("app:1")]
    hosts.editReport = { [unowned hosts] in if $0 == name, hosts.isCordoned(4) { $1 = nil } }
    let failure = cluster.failure(of: try hosts.retirement(of: 4, to: "h3"))
    #expect(failure.contains("\(name) does not respond") && failure.contains("again"))
    #expect(hosts.isMember(4))
  }

  @Test func `shows why the recipient's host agent cannot copy the data`() throws {
    let live = try TestCluster(joining: [.node, .node])
    live.world.hosts[2].disk.inventory = [.image("app:1")]
    live.world.hosts[1].isDiskFull = true
    var request = RetirementRequest("h2", on: try live.plan())
    request.node = "h1"
    let error = #expect(throws: CommandError.self) { try live.run(request.steps, killedAfter: 200) }
    #expect(error?.message.hasPrefix("h1") == true)
    #expect(error?.message.contains("no space left") == true)
    #expect(live.store.records.hostList["h2"] != nil)
  }

  // MARK: - Refusals

  @Test func `refuses an unknown host, and names the command that lists the hosts`() throws {
    #expect(try refusal(of: 9).contains("'keelson hosts'"))
  }

  @Test func `refuses to run on a worker node, and names the control plane hosts`() throws {
    #expect(try refusal(of: 4, on: 3).contains("h0, h1, h2"))
  }

  @Test func `refuses a host that is down, and names the command for a lost host`() throws {
    cluster.powerOff(4)
    #expect(try refusal(of: 4).contains("'keelson hosts remove h4'"))
  }

  @Test func `refuses a store host without which the store would lose its quorum`() throws {
    cluster.powerOff(1)
    let failure = try refusal(of: 2)
    #expect(failure.contains("quorum") && failure.contains("h1"))
    try hosts.retire(4)
    #expect(!hosts.isMember(4))
  }

  @Test func `refuses to replace a different image of the same name`() throws {
    hosts[items: 4] = [.image("app:1", digest: "sha256:new")]
    hosts[items: 3] = [.image("app:1", digest: "sha256:old")]
    let failure = try refusal(of: 4, to: "h3")
    #expect(failure.contains("app:1") && failure.contains("--node"))
    hosts[items: 3] = hosts[items: 4]
    try hosts.retire(4, to: "h3")
    #expect(!hosts.isMember(4) && hosts[items: 3].count == 1)
  }

  @Test(arguments: ["h4", "h3", "h2", "h1", "h9"])
  func `refuses a node that is the source, cordoned, silent, retiring or unknown`(node: String)
    throws
  {
    hosts.cordon(3)
    hosts.editReport = { if $0 == "h2" { $1 = nil } }
    hosts[retirementOf: 1] = HostRetirement(node: "h0", controlPlane: "h0")
    let failure = try refusal(of: 4, to: node)
    #expect(failure.contains("\(node) cannot receive") && failure.hasSuffix(": h0"))
  }

  @Test(arguments: [true, false])
  func `needs another node only for volumes and images`(hasVolume: Bool) throws {
    hosts.cordon(0, 1, 2, 3)
    let withoutData = try InventoryCluster(cluster.world)
    if hasVolume { hosts.addVolume(of: "a/b", on: "h4") } else { hosts[items: 4] = [.image("a")] }
    #expect(try refusal(of: 4).contains("uncordon"))
    try withoutData.retire(4)
    #expect(!withoutData.isMember(4))
  }

  @Test(arguments: [3, 1])
  func `refuses a host that is receiving the data of another one`(recipient: Int) throws {
    hosts[retirementOf: 2] = HostRetirement(node: "h3", controlPlane: "h1")
    #expect(try refusal(of: recipient).contains("'keelson hosts retire h2'"))
  }

  // MARK: - The recipients

  private func setFreeGibibytes(_ sizes: [String: [Int64]]) {
    hosts.editReport = { name, report in
      report?.disks = (sizes[name] ?? [1]).map {
        .init(path: "/k", totalBytes: 1 << 40, availableBytes: $0 << 30)
      }
    }
  }

  @Test func `chooses the node whose fullest disk has the most free space`() throws {
    setFreeGibibytes(["h0": [900, 5], "h1": [50], "h2": [20]])
    hosts.addVolume(of: "shop/db", on: "h4")
    try hosts.retire(4)
    #expect(hosts.node(of: "shop/db") == "h1")
  }

  @Test func `keeps the recipients of an interrupted run, and does not ask again`() throws {
    try Self.addData(to: hosts)
    setFreeGibibytes(["h0": [900]])
    hosts[retirementOf: 2] = HostRetirement(node: "h3", controlPlane: "h1")
    try hosts.retire(2)
    #expect(Self.hasMovedData(hosts) && hosts.host(ofAddOn: "acme") == "h1")
    #expect(hosts.confirmation == nil)
  }

  @Test func `copies everything again if the recipient of an interrupted run is lost`() throws {
    (hosts[items: 4], hosts[items: 3]) = ([.image("app:1")], [.image("app:1")])
    hosts[retirementOf: 4] = HostRetirement(node: "h3", controlPlane: "h0")
    cluster.powerOff(3)
    try hosts.retire(4)
    #expect((0...2).contains { hosts[items: $0] == [.image("app:1")] })
  }

  // MARK: - The confirmation

  @Test func `changes nothing unless it is confirmed`() throws {
    let revision = cluster.store.revision
    hosts.script = { effect, _ in
      if case .data(.confirm) = effect { throw CommandError("canceled") }
      return false
    }
    #expect(cluster.failure(of: try hosts.retirement(of: 4)).contains("canceled"))
    #expect(cluster.store.revision == revision)
  }

  @Test func `lists what it moves, what it deletes and what it leaves behind`() throws {
    try Self.addData(to: hosts)
    hosts[items: 2] += ["pvc-shop-db", "pvc-orphan"].map { .init(.volume, $0, detail: "h2") }
    hosts.add(
      .pod("shop/web", on: "h2", controller: "ReplicaSet"), .pod("shop/debug", on: "h2"),
      .pod("shop/logs", on: "h2", controller: "DaemonSet"), .pod("shop/away", on: "h1"),
      .pod("shop/done", on: "h2", phase: "Failed"))
    try hosts.retire(2, to: "h1")
    let text = try #require(hosts.confirmation)
    let expected = [
      "PVCs shop/db to h1", "images app:1 to h1", "add-ons acme to h1", "backups (1) to h1",
      "restarts the pods shop/web on", "deletes the pods shop/debug, which",
      "leaves the volumes pvc-orphan on", "removes h2",
    ]
    #expect(expected.filter { !text.contains($0) } == [])
  }
}
