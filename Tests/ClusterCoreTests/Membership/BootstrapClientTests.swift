import Base
import EtcdAPI
import JSON
import Objects
import Testing

@testable import ClusterCore
@testable import Simulator

private typealias Hosts = MembershipHosts

@Suite struct `The bootstrap client` {
  private func ask(_ hosts: Hosts, on host: Int = 3) throws -> HostStep {
    BootstrapClient(try hosts.cluster.plan(host)).callAnyServer(.registration, [:])
  }

  @Test func `calls are spread over the other control plane hosts`() throws {
    let hosts = try Hosts(.replicated)
    for (host, expected) in [
      (3, ["10.0.0.1", "10.0.0.2", "10.0.0.3"]), (1, ["10.0.0.1", "10.0.0.3"]),
    ] {
      var servers: Set<String> = []
      for _ in 0..<3 {
        hosts.cluster.world.advanceTime(by: .milliseconds(1))
        try hosts.cluster.run(try ask(hosts, on: host), on: host)
        #expect(hosts.calls.count == 1)
        #expect(hosts.calls.allSatisfy { $0.isAuthenticated && $0.trustedFile != nil })
        servers.formUnion(hosts.calls.map(\.host))
      }
      #expect(servers.sorted() == expected)
    }
  }

  @Test(arguments: 0..<3) func `one reachable control plane host is enough`(survivor: Int) throws {
    let hosts = try Hosts(.replicated)
    for host in 0..<3 where host != survivor { hosts[host].isFirewalled = true }
    #expect(try hosts.cluster.run(try ask(hosts), on: 3).response["isRemoved"] == false)
  }

  @Test(arguments: [true, false])
  func `the error has every server's reason, and is a connection failure only if all were`(
    isAnswered: Bool
  ) throws {
    let hosts = try Hosts(.replicated)
    hosts.cluster.script = { effect, _ in
      guard case .peer(.call(let call)) = effect else { return false }
      let cause: CommandError.Cause? =
        isAnswered && call.host == "10.0.0.2" ? nil : .connectionFailed
      throw CommandError("\(call.host) failed", cause: cause)
    }
    let step = try ask(hosts)
    let error = #expect(throws: CommandError.self) { try hosts.cluster.run(step, on: 3) }
    for last in 1...3 { #expect(error?.message.contains("10.0.0.\(last) failed") == true) }
    #expect((error?.cause == .connectionFailed) == !isAnswered)
  }

  @Test func `no other server is tried if this host's certificate is unusable`() throws {
    let hosts = try Hosts(.replicated)
    hosts.fail("peer.call", with: CommandError("no key", cause: .unusableCredentials))
    #expect(hosts.cluster.failure(of: try ask(hosts), on: 3).contains("no key"))
    #expect(hosts.calls.count == 1)
  }

  @Test(arguments: ["authorities", "servers"])
  func `nothing is saved from an incomplete renewal`(missing: String) throws {
    let hosts = try Hosts(.small)
    let worker = try hosts.record(1)
    var response = try #require(
      hosts.send(.renew, Hosts.request(worker), from: hosts.client(worker)).body.object)
    response[missing] = nil
    hosts.cluster.script = { effect, state in
      state.response = .object(response)
      return effect.name == "peer.call"
    }
    let renew = BootstrapClient(try hosts.cluster.plan(1)).renewCertificates()
    #expect(hosts.cluster.failure(of: renew, on: 1).contains("invalid response"))
    #expect(hosts.cluster.names == ["keys.generateKeys", "peer.call"])
  }

  @Test func `a renewal saves the CAs before the certificates that they signed`() throws {
    let hosts = try Hosts(.small)
    let old = try #require(hosts[1].disk.certificate)
    hosts.cluster.world.advanceTime(by: .seconds(1))
    try hosts.cluster.run(BootstrapClient(try hosts.cluster.plan(1)).renewCertificates(), on: 1)
    let order = ["keys.generateKeys", "peer.call", "keys.saveCAs", "keys.saveLeaves"]
    #expect(hosts.order(of: order) == order)
    #expect(try #require(hosts[1].disk.certificate).lifetime.end > old.lifetime.end)
  }

  @Test func `every reachable control plane host must have a compatible version`() throws {
    let hosts = try Hosts(.replicated)
    let check = BootstrapClient(try hosts.cluster.plan(3)).checkControlPlaneVersions
    hosts[0].isFirewalled = true
    try hosts.cluster.run(check, on: 3)
    hosts.cluster.script = { effect, state in
      guard case .peer(.call(let call)) = effect, call.host == "10.0.0.3" else { return false }
      state.response = ["version": "99.0.0"]
      return true
    }
    #expect(hosts.cluster.failure(of: check, on: 3).contains("99.0.0"))
  }

  @Test(arguments: [
    (404, BootstrapServer.unknownRequestMessage as String?, "upgrade that host first"),
    (404, "wrong role", "check that the address is a control plane host"),
    (403, "the reason", "10.0.0.1 failed: the reason"), (502, nil, "HTTP status 502"),
    (200, nil, "HTTP status 200"),
  ])
  func `a failed response explains itself`(status: Int, reason: String?, expected: String) {
    let call = BootstrapCall(.change, to: "10.0.0.1", trusting: nil)
    let body: JSONValue? = reason.map { ["error": .string($0)] }
    let error = #expect(throws: CommandError.self) {
      try call.decodeResponse(status: status, body: body)
    }
    #expect(error?.description.contains(expected) == true)
  }
}

@Suite struct `Registering again after a restore` {
  @Test(arguments: [2, 3]) func `a start restores the record that the store has lost`(host: Int)
    throws
  {
    let hosts = try Hosts(.replicated)
    let record = try hosts.record(host)
    hosts.write(.deleteHost(name: record.name))
    try hosts.cluster.run(HostStart().steps, on: host)
    #expect(hosts.list[record.name] == record)
    // A worker node may not write the host list.
    #expect(hosts.calls.contains { $0.method == .renew } == (host == 3))
  }

  @Test(arguments: [2, 3]) func `a host does not start if another has its pod range`(host: Int)
    throws
  {
    let hosts = try Hosts(.replicated)
    var other = Host(name: "other", address: Hosts.address(9), roles: .node)
    (other.uid, other.podRangeIndex) = ("other", try hosts.record(host).podRangeIndex)
    hosts.write(.deleteHost(name: "h\(host)"), .putHost(other))
    let message = hosts.refusal(of: HostStart().steps, on: host)
    #expect(message.contains("pod CIDR is already used by the host other"))
    #expect(message.contains("keelson reset"))
  }

  @Test func `a server does not register in the store of another cluster`() throws {
    let hosts = try Hosts(.replicated)
    hosts.write(.deleteHost(name: "h2"))
    hosts.fail("keys.verifyCAs")
    #expect(hosts.refusal(of: HostStart().steps, on: 2).contains("data of another cluster"))
  }

  @Test(arguments: [2, 3]) func `a start repeats an address change that was reverted`(host: Int)
    throws
  {
    let hosts = try Hosts(.replicated)
    var outdated = try hosts.record(host)
    outdated.address = Hosts.address(77)
    hosts.write(.putHost(outdated))
    try hosts.cluster.run(HostStart().steps, on: host)
    #expect(try hosts.record(host).address == hosts[host].address)
  }

  @Test func `a host that was removed while it was off does not start`() throws {
    let hosts = try Hosts(.small)
    hosts.restartAgents()
    hosts.cluster.powerOff(1)
    try hosts.cluster.run(HostRemoval(try hosts.cluster.plan()).remove("h1"))
    hosts.cluster.runAgents()
    hosts[1].isPowered = true
    #expect(hosts.refusal(of: HostStart().steps, on: 1).contains("h1 was removed"))
    #expect(hosts[1].processes.isEmpty)
  }

  @Test func `a host that cannot ask does not consider itself removed`() throws {
    let hosts = try Hosts(.small)
    hosts[1].isFirewalled = true
    let check = HostRegistration(try hosts.cluster.plan(1)).checkRemoval { .respond(.bool($0)) }
    #expect(try hosts.cluster.run(check, on: 1).response == false)

    var history = hosts[1].files.history
    history.recordHosts(hosts.list, removed: [try hosts.record(1).uid])
    #expect(try hosts.cluster.run([.save(history), check], on: 1).response == true)
    #expect(hosts.calls.isEmpty)
  }

  @Test func `a job starts the shutdown once, and again only if that has failed`() throws {
    let hosts = try Hosts(.small)
    var attempts = 0
    hosts.cluster.script = { effect, _ in
      guard effect.name == "process.startShutdown" else { return false }
      attempts += 1
      if attempts == 1 { throw CommandError("cannot start a process") }
      return true
    }
    let shutDown = HostStep.shutDown(because: "removed")
    try hosts.cluster.run([shutDown.ignoringErrors, shutDown, shutDown], on: 1)
    #expect(attempts == 2)
  }
}

@Suite struct `Steps that use the store` {
  @Test func `an inner connection ends with its step, even if that fails`() throws {
    let hosts = try Hosts(.small)
    let plan = try hosts.cluster.plan()
    let inner = HostStep.withStore(of: plan, at: ["https://10.0.0.9:2379"], .store(.readRecords))
    let outer = HostStep.withStore(
      of: plan, [inner.recovering { _ in .respond("failed") }, .store(.readRecords)])
    let state = try hosts.cluster.run(outer)
    #expect(state.response == "failed")
    #expect(state.records.hostList == hosts.list)
    #expect(state.store.connection == nil)
  }

  @Test func `a host that is removed during its announcement is not written back`() throws {
    let hosts = try Hosts(.replicated)
    let (cluster, record) = (hosts.cluster, try hosts.record(2))
    cluster.script = { effect, _ in
      guard effect.name == "store.commit" else { return false }
      hosts.write(.deleteHost(name: "h2"), .putTombstone(uid: record.uid, nil))
      return false
    }
    let message = cluster.failure(of: .withStore(of: try cluster.plan(), .announce(record)))
    cluster.script = { _, _ in false }
    #expect(message.contains("h2 was removed"))
    #expect(hosts.list["h2"] == nil)
  }

  @Test func `an object is written only if it exists and changes`() throws {
    let hosts = try Hosts(.small)
    for (name, writes) in [("absent", false), ("h1", true), ("h1", false)] {
      let update = HostStep.updateObject(ObjectKey(.node, name: name)) {
        $0["spec"] = ["unschedulable": true]
      }
      try hosts.cluster.run(.withStore(of: try hosts.cluster.plan(), update))
      #expect(hosts.cluster.names.contains("store.writeObjects") == writes)
    }
    #expect(hosts.node(1)?["spec"]?["unschedulable"] == true)
  }

  @Test(arguments: [([Int64(9), 8, 8, 7], false), ([9, 8, 10], true)])
  func `a heartbeat shows a running host only if its lease is renewed`(
    seconds: [Int64], isAlive: Bool
  ) throws {
    let hosts = try Hosts(.small)
    var remaining = seconds[...]
    hosts.cluster.script = { effect, state in
      switch effect {
      case .store(.read):
        state.store.range.kvs = remaining.isEmpty ? [] : [KeyValue(key: Bytes("k"))]
      case .store(.readLease): state.store.leaseSeconds = remaining.removeFirst()
      default: break
      }
      return true
    }
    #expect(try hosts.cluster.run(.checkHeartbeats(of: "h1")).isAlive == isAlive)
    #expect(remaining.isEmpty)
  }
}
