import Base
import Testing

@testable import ClusterCore
@testable import Simulator

@Suite struct `The data checks of a reset` {
  private let hosts: InventoryCluster
  private var cluster: TestCluster { hosts.cluster }

  init() throws { hosts = try InventoryCluster() }

  private func reset(_ host: Int, yes: Bool = false, force: Bool = false) throws -> HostStep {
    var removal = HostRemoval(try cluster.plan(host))
    removal.isForced = force
    return removal.reset(stoppingPods: .report("pods", "stopped"), acceptsDataLoss: yes)
  }

  private func refusal(on host: Int) throws -> String {
    let failure = cluster.failure(of: try reset(host), on: host)
    #expect(hosts.isMember(host) && !cluster.output.contains("pods: stopped"))
    #expect(Set(cluster.names).isDisjoint(with: ["process.terminate", "data.purge"]))
    return failure
  }

  @Test(arguments: [2, 4], ["shop/db", "app:1", "registry"])
  func `refuse to remove the only copy of a volume, an image or an add-on`(host: Int, name: String)
    throws
  {
    switch name {
    case "shop/db": hosts.addVolume(of: name, on: "h\(host)")
    case "app:1": hosts[items: host] = [.image(name)]
    default: hosts[items: host] = [.init(.addOn, name)]
    }
    let failure = try refusal(on: host)
    #expect(failure.contains(name) && failure.contains("--yes"))
    #expect(failure.contains("'keelson hosts retire h\(host)'"))
  }

  @Test func `do not count a different image or an unreachable host as a copy`() throws {
    (hosts[items: 4], hosts[items: 3]) = ([.image("app:1")], [.image("app:1")])
    hosts[items: 1] = [.image("app:1", digest: "sha256:other")]
    cluster.powerOff(3)
    #expect(try refusal(on: 4).contains("app:1"))
  }

  @Test func `let only one of the two hosts with an image leave`() throws {
    (hosts[items: 4], hosts[items: 3]) = ([.image("app:1")], [.image("app:1")])
    try cluster.run(reset(3), on: 3)
    #expect(!hosts.isMember(3))
    #expect(try refusal(on: 4).contains("app:1"))
  }

  @Test(arguments: [2, 4])
  func `ignore what stays on the disk unused, and the claims of other hosts`(host: Int) throws {
    hosts[items: host] = [.init(.backup, "b"), .init(.volume, "pvc-old", detail: "h\(host)")]
    hosts.add(.volume("pvc-old", on: "h\(host)", claim: "shop/old", phase: "Released"))
    hosts.addVolume(of: "shop/db", on: "h0")
    try cluster.run(reset(host), on: host)
    #expect(!hosts.isMember(host))
  }

  @Test(arguments: [(2, "store.listObjects"), (2, "data.readInventory"), (4, "peer.call")])
  func `refuse if the data cannot be listed`(host: Int, failing: String) throws {
    var isChecking = false
    hosts.script = { effect, _ in
      if case .data(.readInventory) = effect { isChecking = true }
      if isChecking, effect.name == failing { throw CommandError("input/output error") }
      return false
    }
    _ = try refusal(on: host)
    #expect(isChecking)
  }

  @Test(arguments: [true, false])
  func `are skipped with --yes or --force`(yes: Bool) throws {
    hosts[items: 4] = [.image("app:1")]
    try cluster.run(reset(4, yes: yes, force: !yes), on: 4)
    #expect(!hosts.isMember(4) && cluster.names.contains("data.purge"))
  }

  @Test func `pass on a host that was retired`() throws {
    hosts[items: 4] = [.image("app:1")]
    try hosts.retire(4)
    try cluster.run(reset(4), on: 4)
    #expect(cluster.names.contains("data.purge"))
  }
}

@Suite struct `The data warning of hosts remove` {
  private let hosts: InventoryCluster
  private var cluster: TestCluster { hosts.cluster }

  init() throws { hosts = try InventoryCluster() }

  private func storeReport(of host: Int, _ items: [HostInventory.Item]) throws {
    var report = try #require(cluster.store.records.reports[hosts.uid(host)])
    report.inventory = HostInventory(items)
    try cluster.run(
      .withStore(of: cluster.plan(), .commit([.putReport(uid: hosts.uid(host), report)])))
  }

  private func removeLostHost(_ host: Int) throws {
    cluster.powerOff(host)
    var removal = HostRemoval(try cluster.plan())
    removal.isForced = true
    try cluster.run(removal.remove("h\(host)"))
    #expect(!hosts.isMember(host))
  }

  @Test func `lists what only the lost host has, and deletes no PersistentVolume`() throws {
    try storeReport(
      of: 2, [.image("own:1"), .image("shared:1"), .init(.addOn, "acme"), .init(.backup, "b")])
    try storeReport(of: 3, [.image("shared:1")])
    hosts.addVolume(of: "shop/db", on: "h2")
    hosts.addVolume(of: "shop/cache", on: "h3")
    try removeLostHost(2)
    #expect(
      ["own:1", "acme", "shop/db", "only backups"].allSatisfy { cluster.output.contains($0) })
    #expect(!cluster.output.contains("shared:1") && !cluster.output.contains("shop/cache"))
    #expect(hosts.node(of: "shop/db") == "h2")
  }

  @Test func `appears only when the last host with an image is removed`() throws {
    for host in [3, 4] { try storeReport(of: host, [.image("app:1")]) }
    try removeLostHost(3)
    #expect(!cluster.output.contains("Warning"))
    try removeLostHost(4)
    #expect(cluster.output.contains("only h4 has the images app:1"))
  }

  @Test func `uses the inventory that the host agent has stored by itself`() throws {
    let live = try TestCluster(joining: [.node])
    live.world.hosts[1].disk.inventory = [.image("app:1")]
    live.runAgents(for: .seconds(80))
    live.powerOff(1)
    try live.run(HostRemoval(live.plan()).remove("h1"))
    #expect(live.output.contains("app:1"))
  }

  @Test func `ends the unfinished retirement of the lost host`() throws {
    hosts[retirementOf: 4] = HostRetirement(node: "h3", controlPlane: "h0")
    try removeLostHost(4)
    try hosts.receive(on: 3)
    #expect(cluster.effects.isEmpty && hosts[retirementOf: 4] == nil)
  }
}
