import Base
import EtcdAPI
import JSON
import Objects
import Testing

@testable import ClusterCore
@testable import Simulator

private typealias Hosts = MembershipHosts

private let newAddress = Hosts.address(9)

private func up(_ configure: (inout HostChange) throws -> Void) rethrows -> HostStep {
  var start = HostStart()
  try configure(&start.change)
  return start.steps
}

extension MembershipHosts {
  /// Restarts a machine with another address.
  fileprivate func move(_ host: Int, to address: IPv4Address = newAddress) {
    cluster.powerOff(host)
    var machine = SimulatedMachine(name: self[host].name, address: address)
    machine.disk = self[host].disk
    self[host] = machine
  }

  fileprivate func hasControlPlaneLabel(_ host: Int) -> Bool {
    node(host)?["metadata"]?["labels"]?["node-role.kubernetes.io/control-plane"] != nil
  }
}

@Suite struct `Changing a host's address` {
  @Test func `a host that has lost its address suggests the source address of its route`() throws {
    let hosts = try Hosts(.small)
    let all = ["127.0.0.1", "169.254.0.5", "192.168.0.5", "10.0.0.9"].compactMap { IPv4Address($0) }
    hosts.cluster.script = { effect, state in
      (state.network.addresses, state.network.sourceAddress) = (all, newAddress)
      return effect.name == "network.readAddresses"
    }
    #expect(hosts.refusal(of: HostStart().steps, on: 1).contains("keelson up --address 10.0.0.9"))
    let message = hosts.refusal(of: up { $0.address = Hosts.address(8) }, on: 1)
    #expect(message.hasSuffix("one of: 10.0.0.9, 192.168.0.5"))
  }

  @Test(arguments: [2, 3])
  func `a host keeps its identity and its data, wherever the change is interrupted`(host: Int)
    throws
  {
    let before = try Hosts(.replicated)
    let old = try before.record(host)
    try Hosts.forEachInterruption(of: .replicated, on: host, through: "process.startSupervisor") {
      $0.move(host)
      return up { $0.address = newAddress }
    } recover: { hosts, command, point in
      try hosts.cluster.run(command, on: host)
      var expected = old
      (expected.address, expected.generation) = (newAddress, old.generation + 1)
      #expect(try hosts.record(host) == expected, point)
      #expect(hosts[host].record?.address == newAddress, point)
      #expect(hosts[host].record?.generation == expected.generation, point)
      #expect(hosts[host].disk.member?.id == before[host].disk.member?.id, point)
      let urls = hosts.cluster.store.members.flatMap(\.peerURLs)
      #expect(urls.contains("https://10.0.0.9:2380") == (host == 2), point)
    }
  }

  @Test func `the only member changes locally, and its agent updates the store`() throws {
    let hosts = try Hosts(.small)
    hosts.move(0)
    try hosts.cluster.run(up { $0.address = newAddress })
    #expect(hosts.cluster.output.contains("on every other host, run: keelson up --server 10.0.0.9"))
    hosts.cluster.runAgents(for: .seconds(4))
    #expect(try hosts.record(0).address == newAddress)
    #expect(hosts.cluster.store.members.map(\.peerURLs) == [["https://10.0.0.9:2380"]])
  }

  @Test func `one of two members does not move`() throws {
    let hosts = try Hosts(.replicated)
    try hosts.cluster.run(up { $0.roles = .node }, on: 2)
    hosts.restartAgents()
    hosts.move(1)
    #expect(hosts.refusal(of: up { $0.address = newAddress }, on: 1).contains("two members"))
  }

  @Test func `a failed preflight check precedes the request to the cluster`() throws {
    let hosts = try Hosts(.small)
    hosts.move(1)
    hosts.fail("network.preflight")
    #expect(hosts.refusal(of: up { $0.address = newAddress }, on: 1).contains("injected"))
  }

  @Test func `only a failed connection is blamed on the firewall`() throws {
    let hosts = try Hosts(.small)
    hosts.move(1)
    hosts[1].isFirewalled = true
    #expect(hosts.refusal(of: up { $0.address = newAddress }, on: 1).contains("open port 6444"))

    hosts[1].isFirewalled = false
    var other = Host(name: "other", address: newAddress, roles: .node)
    (other.uid, other.podRangeIndex) = ("other", 5)
    hosts.write(.putHost(other))
    let message = hosts.refusal(of: up { $0.address = newAddress }, on: 1)
    #expect(message.contains("used by the host other") && !message.contains("firewall"))
  }

  @Test func `a member does not move while the others have no quorum`() throws {
    let hosts = try Hosts(.replicated)
    hosts.cluster.powerOff(1)
    hosts.move(2)
    #expect(hosts.refusal(of: up { $0.address = newAddress }, on: 2).contains("10.0.0.1 failed"))
  }

  @Test(arguments: 0..<3) func `the flags require a multi-host cluster`(flag: Int) throws {
    let hosts = try Hosts(.small)
    let step = up {
      if flag == 0 { $0.address = Hosts.address(3) }
      if flag == 1 { $0.roles = .all }
      if flag == 2 { $0.apiAddress = .some(nil) }
    }
    #expect(hosts.refusal(of: step, on: 2).contains("multi-host cluster"))
  }

  @Test func `a start without flags changes nothing`() throws {
    let hosts = try Hosts(.replicated)
    for host in [0, 3] {
      try hosts.cluster.run([.file(.readAll), HostChange().steps], on: host)
      #expect(
        hosts.cluster.names == ["file.readAll", "network.readAddresses", "file.checkExistence"])
    }
  }
}

@Suite struct `Changing the API virtual IP` {
  private let address = Hosts.address(100)

  @Test func `only a control plane host can choose the address`() throws {
    let hosts = try Hosts(.small)
    #expect(hosts.refusal(of: up { $0.apiAddress = address }, on: 1).contains("control plane host"))
  }

  @Test(arguments: [true, false])
  func `an address in use is accepted only if this cluster holds it`(isOurs: Bool) throws {
    let hosts = try Hosts(.small)
    hosts.cluster.script = { effect, state in
      if case .network(.probeAddresses(let all, _)) = effect { state.network.usedAddresses = all }
      guard case .peer(.probeAPIAddress) = effect else { return false }
      state.readiness = isOurs ? .notReady("starting") : .unreachable("another certificate")
      return true
    }
    let step = up { $0.apiAddress = address }
    guard isOurs else { return #expect(hosts.refusal(of: step, on: 0).contains("already in use")) }
    try hosts.cluster.run(step)
    #expect(try hosts.cluster.plan().membership?.apiAddress == address)
  }

  @Test func `a removed address is released after its agent has stopped`() throws {
    let hosts = try Hosts(.small)
    try hosts.editPlan { $0.membership?.apiAddress = address }
    var released: [IPv4Address?] = []
    hosts.cluster.script = { [unowned cluster = hosts.cluster] effect, _ in
      guard case .network(.releaseAPIAddress(let membership)) = effect else { return false }
      #expect(!cluster.world.hosts[0].runsAgent)
      released.append(membership.apiAddress)
      return true
    }
    try hosts.cluster.run(up { $0.apiAddress = .some(nil) })
    #expect(released == [address])
    #expect(try hosts.cluster.plan().membership?.apiAddress == nil)
    #expect(hosts.cluster.output.contains("keelson up --server 10.0.0.1"))
    // The Service "kubernetes" may still have the old address.
    #expect(!hosts.cluster.names.contains("peer.testPodNetwork"))
  }
}

@Suite struct `Changing a host's roles` {
  @Test func `a promotion is finished by repeating it`() throws {
    try Hosts.forEachInterruption(of: .small, on: 1, through: "store.commit") { hosts in
      try up { ($0.roles, $0.token) = (.all, try hosts.token(.all)) }
    } recover: { hosts, command, point in
      try hosts.cluster.run(command, on: 1)
      #expect(hosts.list.servers["h1"]?.roles == .all && hosts[1].roles == .all, point)
      #expect(hosts.members == ["h0-store", "h1-store"], point)
      #expect(hosts[1].files.clusterKey == hosts[0].files.clusterKey, point)
      #expect(hosts.hasControlPlaneLabel(1), point)
    }
  }

  @Test func `a demotion is finished by repeating it, and deletes keys and data`() throws {
    try Hosts.forEachInterruption(of: .replicated, on: 2, through: "file.remove") { hosts in
      hosts.cluster[file: Hosts.directory.kubeconfig, on: 2] = Bytes("admin")
      return try up { ($0.roles, $0.token) = (.node, try hosts.token()) }
    } recover: { hosts, command, point in
      try hosts.cluster.run(command, on: 2)
      #expect(hosts.list["h2"]?.roles == .node && hosts[2].roles == .node, point)
      #expect(hosts.members == ["h0-store", "h1-store"], point)
      #expect(hosts[2].files.clusterKey == nil && hosts[2].disk.member == nil, point)
      #expect(hosts.cluster[file: Hosts.directory.kubeconfig, on: 2] == nil, point)
      #expect(hosts[2].processes["h2-store"] == nil && !hosts.hasControlPlaneLabel(2), point)
    }
  }

  @Test func `a worker node needs a token`() throws {
    #expect(try Hosts(.small).refusal(of: up { $0.roles = .all }, on: 1).contains("join token"))
  }

  @Test(arguments: (1...7).map { HostRoles(rawValue: $0) })
  func `every change of roles ends in the same state after an interruption`(old: HostRoles) throws {
    let hosts = try Hosts(.replicated)
    let (cluster, token) = (hosts.cluster, try hosts.token(.all))
    try cluster.run(up { $0.roles = old }, on: 2)
    let start = cluster.world
    for new in (1...7).map({ HostRoles(rawValue: $0) }) where new != .node || old.contains(.node) {
      var change = HostChange()
      (change.roles, change.token, cluster.world) = (new, token, start)
      let step: HostStep = [.file(.readAll), change.steps]
      try cluster.run(step, on: 2)
      let expected = try cluster.plan(2)
      let lasting = [
        "store.commit", "store.removeMember", "peer.call", "file.write", "file.remove",
      ]
      for (index, name) in cluster.names.dropLast().enumerated() where lasting.contains(name) {
        let point: Comment = "to \(new), killed after effect \(index), \(name)"
        cluster.world = start
        _ = try? cluster.run(step, on: 2, killedAfter: index + 1)
        // Once the plan is saved, a start without flags finishes the change.
        let isSaved = try cluster.plan(2).roles == new
        try cluster.run(isSaved ? [.file(.readAll), HostChange().steps] : step, on: 2)
        #expect(try cluster.plan(2).membership?.host == expected.membership?.host, point)
        #expect(try hosts.record(2).roles == new && expected.roles == new, point)
        #expect(new.contains(.controlPlane) || hosts[2].files.clusterKey == nil, point)
        #expect(new.contains(.store) || hosts[2].disk.member == nil, point)
        #expect(new.contains(.node) || hosts[2].processes["h2"] == nil, point)
      }
    }
  }

  @Test func `a demotion keeps the supervisor, the pods and the node's own keys`() throws {
    let hosts = try Hosts(.replicated)
    func keys() throws -> Set<String> {
      let leaves = LeafCertificateSpec.all(
        of: try hosts.cluster.plan(2), in: hosts[2].files.environment)
      return Set(leaves.map { Hosts.directory.privateKeyFile($0.name) })
    }
    let (old, supervisor) = (
      try keys(), hosts[2].processes[ProcessTable.supervisorName]?.identity.pid
    )
    try hosts.cluster.run(up { $0.roles = .node }, on: 2)
    let deleted = Set(
      hosts.cluster.effects.flatMap { effect -> [String] in
        if case .file(.remove(let paths)) = effect { paths } else { [] }
      })
    #expect(deleted.isSuperset(of: old.subtracting(try keys())))
    #expect(deleted.isSuperset(of: SharedCAs.keyNames.map(Hosts.directory.privateKeyFile)))
    #expect(deleted.isDisjoint(with: try keys()))
    #expect(hosts[2].processes[ProcessTable.supervisorName]?.identity.pid == supervisor)
    #expect(!hosts.cluster.names.contains("process.releaseNodes"))
    #expect(hosts.cluster.output.contains("the store now has 2 members"))
  }

  @Test func `a start without flags does not undo a promotion that the store has`() throws {
    let hosts = try Hosts(.small)
    let promotion = try up { ($0.roles, $0.token) = (.all, try hosts.token(.all)) }
    hosts.fail("process.inspect")
    _ = hosts.cluster.failure(of: promotion, on: 1)
    hosts.cluster.script = { _, _ in false }
    #expect(
      hosts.cluster.failure(of: HostStart().steps, on: 1).contains("repeat 'keelson up --roles"))
    #expect(try hosts.record(1).roles == .all)
  }

  @Test(arguments: [HostRoles.node, [.store, .node], [.controlPlane, .node]])
  func `the last server keeps its roles`(roles: HostRoles) throws {
    let hosts = try Hosts(.small)
    #expect(hosts.refusal(of: up { $0.roles = roles }, on: 0).contains("no other host has it"))
    #expect(hosts.hasControlPlaneLabel(0))
  }

  @Test func `a member that the quorum needs keeps its role`() throws {
    let hosts = try Hosts(.replicated)
    hosts.cluster.powerOff(1)
    #expect(hosts.refusal(of: up { $0.roles = .node }, on: 2).contains("failed store hosts"))
    #expect(hosts.hasControlPlaneLabel(2))
  }

  @Test func `the store role is not added while a member is down`() throws {
    let hosts = try Hosts(.replicated)
    for index in 0..<3 {
      hosts.cluster.store.members[index].clientURLs = ["https://10.0.0.\(index + 1):2379"]
    }
    hosts.cluster.powerOff(2)
    let promotion = try up { ($0.roles, $0.token) = (.all, try hosts.token(.all)) }
    #expect(hosts.refusal(of: promotion, on: 3).contains("h2-store is down"))
  }

  @Test func `the node role stays while the node has volumes or pods to evict`() throws {
    let hosts = try Hosts(.small)
    let step = up { $0.roles = [.store, .controlPlane] }
    hosts.addPod("web", on: 0)
    let message = hosts.refusal(of: step, on: 0)
    #expect(message.contains("default/web") && message.contains("kubectl drain h0"))
    hosts.cluster.world.addVolume("data", on: 0, in: 0)
    #expect(hosts.refusal(of: step, on: 0).contains("PVCs default/data"))
  }

  @Test func `a drained host gives up the node role, and its Node is deleted`() throws {
    let hosts = try Hosts(.small)
    let owner: JSONValue = [
      "apiVersion": "apps/v1", "kind": "DaemonSet", "name": "d", "uid": "1", "controller": true,
    ]
    hosts.addPod("daemon", on: 0, metadata: ["ownerReferences": [owner]])
    hosts.addPod("mirror", on: 0, metadata: ["annotations": ["kubernetes.io/config.mirror": "1"]])
    hosts.addPod("finished", on: 0, phase: "Succeeded")
    hosts.addPod("elsewhere", on: 1)
    hosts.cluster.world.addVolume("data", on: 1, in: 0)
    try hosts.cluster.run(up { $0.roles = [.store, .controlPlane] })
    #expect(hosts.node(0) == nil && hosts[0].processes["h0"] == nil)
    #expect(hosts.cluster.names.contains("process.releaseNodes"))
    #expect(hosts[0].disk.member != nil && hosts[0].files.clusterKey != nil)
  }
}
