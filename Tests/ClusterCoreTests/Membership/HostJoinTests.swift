import Base
import EtcdAPI
import JSON
import Objects
import Testing

@testable import ClusterCore
@testable import Simulator

private typealias Hosts = MembershipHosts

private let directory = Hosts.directory

private func join(_ token: JoinToken, as roles: HostRoles = .node, name: String = "h2") -> HostJoin
{
  HostJoin(through: "10.0.0.1", token: token, name: name, roles: roles)
}

private func firstPlan(of name: String = "h0", at last: UInt32 = 1) -> ClusterPlan {
  var record = Host(name: name, address: Hosts.address(last), roles: .all)
  record.uid = String(repeating: "a", count: Host.uidLength)
  return ClusterPlan(token: "new", members: [], nodes: []).assigned(to: record)
}

@Suite struct `Initializing the first host` {
  @Test(arguments: ["network.preflight", "network.checkAPIPortUnused"])
  func `a failed check leaves no files`(check: String) throws {
    let hosts = try Hosts(.empty)
    hosts.fail(check)
    #expect(hosts.cluster.failure(of: HostSetup.initialize(firstPlan())).contains("injected"))
    #expect(hosts[0].disk.files.isEmpty && hosts[0].disk.authorities == nil)
  }

  @Test(arguments: [true, false])
  func `init and join leave an existing cluster alone`(isMultiHost: Bool) throws {
    let hosts = try Hosts(.small)
    let host = isMultiHost ? 1 : 2
    if !isMultiHost {
      hosts.cluster[file: directory.clusterFile, on: 2] =
        ClusterPlan(
          token: "old", members: [.init(name: "s1", clientPort: 12379, peerPort: 12380)],
          nodes: ["n1"]
        ).encoded
    }
    for step in [HostSetup.initialize(firstPlan()), join(try hosts.token()).steps] {
      let message = hosts.refusal(of: step, on: host)
      #expect(message.contains(isMultiHost ? "keelson reset" : "keelson init --convert"))
      #expect(!hosts.cluster.names.contains { $0.hasPrefix("keys.") || $0 == "peer.call" })
    }
  }

  @Test func `init and join do not run beside another command`() throws {
    let hosts = try Hosts(.small)
    hosts[2].locks[.command] = -1
    for step in [HostSetup.initialize(firstPlan()), join(try hosts.token()).steps] {
      #expect(hosts.refusal(of: step, on: 2).contains("another keelson command"))
    }
  }

  @Test func `an interrupted init is finished by up, or by init if up finds no cluster`() throws {
    try Hosts.forEachInterruption(of: .empty, on: 0, through: "store.commit") { _ in
      HostSetup.initialize(firstPlan())
    } recover: { hosts, command, point in
      try hosts.cluster.run(hosts[0].files.plan == nil ? command : HostStart().steps)
      #expect(hosts.list.servers.hosts.map(\.name) == ["h0"], point)
      #expect(hosts.cluster.store.records.authorities == hosts[0].disk.authorities, point)
      #expect(hosts.cluster.world.stores.count == 1, point)
    }
  }

  @Test func `init does not adopt the CAs that an interrupted join has left`() throws {
    let hosts = try Hosts(.small)
    hosts.fail("keys.saveLeaves")
    _ = hosts.cluster.failure(of: join(try hosts.token(.all), as: .all).steps, on: 2)
    let foreign = try #require(hosts.cluster.world.bundle(of: hosts[2].disk.authorities)).signer
    hosts.fail("process.checkVersions")
    _ = hosts.cluster.failure(of: HostSetup.initialize(firstPlan(of: "h2", at: 3)), on: 2)
    #expect(
      try #require(hosts.cluster.world.bundle(of: hosts[2].disk.authorities)).signer != foreign)
    #expect(try hosts.cluster.plan(2).otherEndpoints.isEmpty)
    #expect(hosts.cluster[file: directory.joinSecret, on: 2] == nil)
  }
}

@Suite struct `Joining a cluster` {
  @Test func `the token is not sent to a server with another CA`() throws {
    let hosts = try Hosts(.small)
    let valid = try hosts.token()
    let token = try #require(
      JoinToken("\(valid.id).\(valid.secret).\(String(repeating: "f", count: 32))"))
    #expect(hosts.refusal(of: join(token).steps, on: 2).contains("does not match the CA"))
    #expect(hosts.calls.map(\.body) == [[:]])
    #expect(hosts[2].disk.files.isEmpty)
  }

  @Test func `of the offered CAs, only the one in the token is trusted`() throws {
    let hosts = try Hosts(.small)
    let token = try hosts.token()
    hosts.cluster.script = { effect, state in
      guard case .keys(.parseCAs) = effect else { return false }
      state.certificates.offered = ["0", token.pin + "0", "f"].map { ($0, Bytes($0), state.now) }
      return true
    }
    try hosts.cluster.run(
      BootstrapClient.discoverServer(at: "10.0.0.1", for: token) { _ in [] }, on: 2)
    #expect(hosts.cluster[file: directory.pinnedCAFile, on: 2]?.text == token.pin + "0")
  }

  @Test(arguments: [Int64(-300_001), -300_000, 300_000, 300_001])
  func `the clocks may differ by five minutes`(offset: Int64) throws {
    let hosts = try Hosts(.small)
    hosts[2].clockOffsetMilliseconds = offset
    hosts.fail("network.preflight")
    let message = hosts.refusal(of: join(try hosts.token()).steps, on: 2)
    #expect(message.contains(abs(offset) > 300_000 ? "synchronize the clocks" : "injected"))
  }

  @Test func `a control plane that is too old is refused before it sees the token`() throws {
    let hosts = try Hosts(.small)
    let token = try hosts.token()
    var discovery = try #require(hosts.send(.discover).body.object)
    discovery["version"] = "0.1.0"
    hosts.cluster.script = { effect, state in
      state.response = .object(discovery)
      return effect.name == "peer.call"
    }
    #expect(hosts.refusal(of: join(token).steps, on: 2).contains("has version 0.1.0"))
    #expect(hosts.calls.map(\.method) == [.discover])
  }

  @Test(arguments: [
    ("Upper", "lowercase"), ("localhost", "reserved"), ("h1", "already used by a host at 10.0.0.2"),
  ])
  func `an unusable name is refused with the flag that changes it`(name: String, reason: String)
    throws
  {
    let hosts = try Hosts(.small)
    let message = hosts.refusal(of: join(try hosts.token(), name: name).steps, on: 2)
    #expect(message.contains(reason) && message.contains("--name"))
  }

  @Test func `a host without a route must give its address`() throws {
    let hosts = try Hosts(.small)
    hosts.cluster.script = { effect, _ in effect.name == "network.readAddresses" }
    #expect(hosts.refusal(of: join(try hosts.token()).steps, on: 2).contains("specify --address"))
  }

  @Test func `another host's address cannot be the external address`() throws {
    let hosts = try Hosts(.small)
    var command = join(try hosts.token())
    command.externalAddress = Hosts.address(2)
    #expect(hosts.refusal(of: command.steps, on: 2).contains("the host h1 has that address"))
  }

  @Test func `a host gets the cluster's settings and its own flags, over a verified connection`()
    throws
  {
    let hosts = try Hosts(.small)
    try hosts.editPlan {
      $0.membership?.apiNames = ["api.example.com"]
      $0.nodeSettings.agentFlags = ["--max-pods=50", "--node-labels=a=b", "--v=2"]
    }
    var command = join(try hosts.token())
    (command.agentFlags, command.addsFirewallRules) = (["--max-pods=70"], false)
    command.externalAddress = Hosts.address(200)
    try hosts.cluster.run(command.steps, on: 2)
    let plan = try hosts.cluster.plan(2)
    #expect(plan.nodeSettings.agentFlags.sorted() == ["--max-pods=70", "--v=2"])
    #expect(plan.membership?.apiNames == ["api.example.com"])
    #expect(plan.membership?.externalAddress == Hosts.address(200))
    #expect(!plan.network.addsFirewallRules)
    #expect(plan.membership?.host == hosts.list["h2"])
    #expect(
      hosts.calls.filter { $0.body["token"] != nil }.map(\.trustedFile) == [
        directory.pinnedCAFile, directory.pinnedCAFile,
      ])
    #expect(hosts[2].files.joinSecret == nil && hosts[2].files.clusterKey == nil)
  }

  @Test(arguments: [HostRoles.node, .all])
  func `an interrupted join is finished by up, or by join if up finds no cluster`(roles: HostRoles)
    throws
  {
    let last = roles == .node ? "process.startSupervisor" : "store.commit"
    try Hosts.forEachInterruption(of: .small, on: 2, through: last) {
      join(try $0.token(roles), as: roles).steps
    } recover: { hosts, command, point in
      try hosts.cluster.run(hosts[2].files.plan == nil ? command : HostStart().steps, on: 2)
      let record = try hosts.record(2)
      #expect(record.uid == hosts[2].disk.certificate?.uid, point)
      #expect(record.isServing == roles.isServer, point)
      #expect(hosts.members == (roles == .all ? ["h0-store", "h2-store"] : ["h0-store"]), point)
      #expect(hosts.removed.isEmpty && hosts.node(2) != nil, point)
    }
  }

  @Test func `a host that has lost its disk replaces its member`() throws {
    let hosts = try Hosts(.replicated)
    let (old, member) = (try hosts.record(2), hosts[2].disk.member?.id)
    hosts.cluster.powerOff(2)
    hosts[2] = SimulatedMachine(name: "h2", address: old.address)
    #expect(
      hosts.refusal(of: join(try hosts.token(.all), as: .all).steps, on: 2).contains("--replace h2")
    )
    try hosts.cluster.run(join(try hosts.token(.all, replacing: "h2"), as: .all).steps, on: 2)
    #expect(hosts.members == ["h0-store", "h1-store", "h2-store"])
    #expect(!hosts.cluster.store.members.contains { $0.id == member })
    #expect(hosts.removed == [old.uid])
  }

  @Test func `a join that cannot add its member is finished by up`() throws {
    let hosts = try Hosts(.replicated)
    hosts.cluster.script = { [unowned cluster = hosts.cluster] effect, _ in
      if case .sleep = effect { cluster.world.advanceTime(by: .seconds(10)) }
      if case .store(.addMember) = effect { throw StoreError.status(.unhealthy) }
      return effect.name == "sleep"
    }
    let command = join(try hosts.token(.all), as: .all, name: "h4")
    #expect(
      hosts.cluster.failure(of: command.steps, on: 4).contains("run 'keelson up' on this host"))
    #expect(hosts[4].processes.isEmpty)
    #expect(hosts.list.servers["h4"] == nil)
    hosts.cluster.script = { _, _ in false }
    try hosts.cluster.run(HostStart().steps, on: 4)
    #expect(hosts.members.contains("h4-store") && hosts.list.servers["h4"] != nil)
  }
}
