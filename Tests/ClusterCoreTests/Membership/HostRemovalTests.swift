import Base
import EtcdAPI
import JSON
import Objects
import Testing

@testable import ClusterCore
@testable import Simulator

private typealias Hosts = MembershipHosts

extension MembershipHosts {
  fileprivate func remove(_ name: String, on host: Int = 0, isForced: Bool = false) throws
    -> HostStep
  {
    var removal = HostRemoval(try cluster.plan(host))
    removal.isForced = isForced
    return removal.remove(name)
  }

  fileprivate func reset(_ host: Int, isForced: Bool = false, acceptsDataLoss: Bool = false) throws
    -> HostStep
  {
    var removal = HostRemoval(try cluster.plan(host))
    removal.isForced = isForced
    return removal.reset(
      stoppingPods: .process(.cancelPodShutdown([])), acceptsDataLoss: acceptsDataLoss)
  }
}

@Suite struct `Removing another host` {
  /// After `--force-new-cluster`, the records still list hosts whose members are gone.
  @Test(arguments: [(3, true), (2, false), (1, false)])
  func `the warning about fault tolerance counts the members`(members: Int, warns: Bool) throws {
    let hosts = try Hosts(.replicated)
    hosts.cluster.world.stores[0].members.removeLast(3 - members)
    try hosts.cluster.run(hosts.remove("h1", isForced: true))
    #expect(hosts.cluster.output.contains("the store now has") == warns)
  }

  @Test(arguments: [
    ("h0", 0, "run 'keelson reset'"), ("h3", 3, "run 'keelson reset'"), ("h9", 0, "not found"),
    ("h1", 3, "requires a control plane host"),
  ])
  func `even a forced removal needs another known host and a control plane`(
    name: String, host: Int, reason: String
  ) throws {
    let hosts = try Hosts(.replicated)
    #expect(
      hosts.refusal(of: try hosts.remove(name, on: host, isForced: true), on: host).contains(reason)
    )
  }

  @Test func `a running host is removed only by force, and then stops`() throws {
    let hosts = try Hosts(.small)
    hosts.restartAgents()
    #expect(hosts.refusal(of: try hosts.remove("h1"), on: 0).contains("heartbeat"))
    try hosts.cluster.run(try hosts.remove("h1", isForced: true))
    #expect(hosts.list["h1"] == nil)
    hosts.cluster.runAgents(for: .seconds(40))
    #expect(hosts[1].processes.isEmpty)
  }

  @Test func `a server loses its member, Node, report and certificates`() throws {
    let hosts = try Hosts(.replicated)
    let record = try hosts.record(2)
    hosts.cluster.powerOff(2)
    try hosts.cluster.run(try hosts.remove("h2"))
    let records = hosts.cluster.store.records
    #expect(hosts.members == ["h0-store", "h1-store"])
    #expect(hosts.node(2) == nil && records.reports[record.uid] == nil)
    #expect(records.hosts.revocations.mapValues(\.name) == [record.uid: "h2"])
    #expect(hosts.cluster.output.contains("h2 has the CA private keys"))
    #expect(hosts.cluster.output.contains("2 members, and tolerates no failure"))
  }

  @Test func `the removal of a node lists its data, and deletes no PersistentVolume`() throws {
    let hosts = try Hosts(.small)
    hosts.cluster.world.addVolume("lost", on: 1, in: 0)
    hosts.cluster.world.addVolume("kept", on: 0, in: 0)
    hosts.cluster.powerOff(1)
    for (host, images) in [(0, ["shared"]), (1, ["shared", "unique"])] {
      var report = HostAgentReport(version: ProductVersion.text)
      report.inventory = HostInventory(images.map { .init(.image, $0) })
      hosts.write(.putReport(uid: try hosts.record(host).uid, report))
    }
    try hosts.cluster.run(try hosts.remove("h1"))
    let output = hosts.cluster.output
    for word in ["default/lost", "unique"] { #expect(output.contains(word)) }
    for word in ["default/kept", "shared", "CA private keys", "tolerates"] {
      #expect(!output.contains(word))
    }
    #expect(hosts.cluster[object: ObjectKey(.persistentVolume, name: "lost")] != nil)
  }

  @Test func `a member is not removed if the store would lose its quorum`() throws {
    let hosts = try Hosts(.replicated)
    hosts.cluster.powerOff(2)
    let message = hosts.refusal(of: try hosts.remove("h1", isForced: true), on: 0)
    #expect(message.contains("lose its quorum") && message.contains("hosts that are down"))
  }

  @Test func `a host can be removed from a store that is over its quota`() throws {
    let hosts = try Hosts(.small)
    hosts.cluster.powerOff(1)
    hosts.cluster.script = { effect, _ in
      guard case .store(.commit(let request)) = effect else { return false }
      for operation in request.success {
        if case .put? = operation.request { throw StoreError.status(.noSpace) }
      }
      return false
    }
    try hosts.cluster.run(try hosts.remove("h1"))
    #expect(hosts.list["h1"] == nil && hosts.node(1) == nil)
  }

  @Test func `a host that a restore has dropped can still be removed`() throws {
    let hosts = try Hosts(.small)
    let record = try hosts.record(1)
    hosts.cluster.powerOff(1)
    hosts.write(.deleteHost(name: "h1"))
    try hosts.cluster.run(try hosts.remove("h1"))
    #expect(hosts.removed == [record.uid])
  }

  @Test func `an interrupted removal leaves no member without a host`() throws {
    try Hosts.forEachInterruption(of: .replicated, on: 0, through: "store.commit") {
      $0.cluster.powerOff(2)
      return try $0.remove("h2")
    } recover: { hosts, command, point in
      if hosts.list["h2"] != nil { try hosts.cluster.run(command) }
      #expect(hosts.members == ["h0-store", "h1-store"], point)
      #expect(hosts.list["h2"] == nil && hosts.removed.count == 1, point)
    }
  }
}

@Suite struct `Resetting a host` {
  @Test(arguments: [2, 3])
  func `a host asks, stops its pods, leaves, and only then deletes its files`(host: Int) throws {
    let hosts = try Hosts(.replicated)
    let record = try hosts.record(host)
    var wasListed: [String: Bool] = [:]
    var memberVoted = false
    hosts.cluster.script = { effect, _ in
      wasListed[effect.name] = hosts.list.contains(record)
      if effect.name == "store.removeMember" {
        memberVoted = hosts[host].processes["h2-store"] != nil
      }
      return false
    }
    try hosts.cluster.run(try hosts.reset(host), on: host)
    hosts.cluster.script = { _, _ in false }
    let order = [
      "data.confirmPurge", "file.write", "process.cancelPodShutdown", "process.terminate",
      "data.purge",
    ]
    #expect(hosts.order(of: order) == order)
    #expect(wasListed["process.cancelPodShutdown"] == true && wasListed["data.purge"] == false)
    #expect(memberVoted == record.roles.isServer)
    #expect(hosts.removed == [record.uid])
    #expect(hosts.node(host) == nil && hosts[host].processes.isEmpty)
  }

  @Test func `nothing is stopped if the user declines`() throws {
    let hosts = try Hosts(.small)
    hosts.fail("data.confirmPurge")
    #expect(hosts.refusal(of: try hosts.reset(1, isForced: true), on: 1).contains("injected"))
  }

  @Test func `the last server is reset only by force`() throws {
    let hosts = try Hosts(.small)
    let message = hosts.refusal(of: try hosts.reset(0, acceptsDataLoss: true), on: 0)
    for text in ["last host", "--force", "may be the only copy"] { #expect(message.contains(text)) }
    try hosts.cluster.run(try hosts.reset(0, isForced: true))
    #expect(hosts[0].files.plan == nil && hosts[0].processes.isEmpty)
  }

  @Test(arguments: [2, 3]) func `a host that is cut off is reset only by force`(host: Int) throws {
    let hosts = try Hosts(.replicated)
    hosts[host].side = 1
    let message = hosts.refusal(of: try hosts.reset(host), on: host)
    #expect(message.contains("not responding") && message.contains("--force"))
    #expect(message.contains("store data") == (host == 2))
    try hosts.cluster.run(try hosts.reset(host, isForced: true), on: host)
    #expect(hosts.cluster.output.contains("not notified"))
    #expect(hosts[host].files.plan == nil && hosts.list["h\(host)"] != nil)
  }

  @Test func `a single-host cluster is not deleted by a reset`() throws {
    let hosts = try Hosts(.small)
    try hosts.editPlan(of: 0) { $0.membership = nil }
    #expect(hosts.refusal(of: try hosts.reset(0), on: 0).contains("single-host cluster"))
  }

  @Test func `a member that the quorum needs keeps running, with its data`() throws {
    let hosts = try Hosts(.replicated)
    hosts.cluster.powerOff(1)
    #expect(hosts.cluster.failure(of: try hosts.reset(2), on: 2).contains("lose its quorum"))
    #expect(hosts[2].disk.member != nil && hosts.cluster.world.servingStore(on: 0) != nil)
    #expect(hosts.list["h2"] != nil)
  }

  @Test(arguments: [2, 3], [HostInventory.Kind.volume, .image, .addOn])
  func `the only copy of data needs consent`(host: Int, kind: HostInventory.Kind) throws {
    let hosts = try Hosts(.replicated)
    if kind == .volume {
      hosts.cluster.world.addVolume("precious", on: host, in: 0)
    } else {
      hosts[host].disk.inventory.append(.init(kind, "precious"))
    }
    let message = hosts.refusal(of: try hosts.reset(host), on: host)
    #expect(message.contains("precious") && message.contains("keelson hosts retire h\(host)"))
    hosts.fail("data.confirmPurge")
    #expect(
      hosts.refusal(of: try hosts.reset(host, acceptsDataLoss: true), on: host).contains("injected")
    )
  }

  @Test func `an image is safe only if a host that responds has the same one`() throws {
    let hosts = try Hosts(.replicated)
    hosts.fail("data.confirmPurge")
    for (host, digest) in [(0, "old"), (1, "new"), (3, "new")] {
      hosts[host].disk.inventory.append(.init(.image, "app", detail: digest))
    }
    #expect(hosts.refusal(of: try hosts.reset(3), on: 3).contains("injected"))
    hosts.cluster.powerOff(1)
    #expect(hosts.refusal(of: try hosts.reset(3), on: 3).contains("the images app"))
  }

  @Test func `a removed host resets without force, and spares the host that replaced it`() throws {
    let hosts = try Hosts(.small)
    hosts.restartAgents()
    hosts.cluster.powerOff(1)
    let request = Hosts.request(try hosts.record(1), token: try hosts.token(replacing: "h1"))
    let replacement = try #require(Host(hosts.send(.join, request).body["host"]))
    hosts.cluster.runAgents()
    hosts[1].isPowered = true
    try hosts.cluster.run(try hosts.reset(1), on: 1)
    #expect(hosts[1].files.plan == nil && hosts.list["h1"] == replacement)
  }

  @Test(arguments: [2, 3]) func `a host that a restore has dropped still releases its name`(
    host: Int
  ) throws {
    let hosts = try Hosts(.replicated)
    let record = try hosts.record(host)
    hosts.write(.deleteHost(name: record.name))
    try hosts.cluster.run(try hosts.reset(host), on: host)
    #expect(hosts.removed == [record.uid])
  }

  @Test(arguments: [2, 3]) func `an interrupted reset can be repeated without force`(host: Int)
    throws
  {
    try Hosts.forEachInterruption(of: .replicated, on: host, through: "data.purge") {
      try $0.reset(host)
    } recover: { hosts, command, point in
      try hosts.cluster.run(command, on: host)
      #expect(hosts.list["h\(host)"] == nil && hosts.removed.count == 1, point)
      #expect(!hosts.members.contains("h\(host)-store"), point)
      #expect(hosts[host].files.plan == nil && hosts[host].processes.isEmpty, point)
    }
  }
}
