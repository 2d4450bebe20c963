import Base
import EtcdAPI
import JSON
import Objects
import Testing

@testable import ClusterCore
@testable import Simulator

private typealias Hosts = MembershipHosts

private let certifiedMethods: [BootstrapMethod] = [
  .renew, .leave, .change, .registration, .restored, .lockSettings, .report, .transfer,
]

@Suite struct `Authorization by the bootstrap server` {
  /// Returns a body that the method accepts from the host itself.
  private func body(for method: BootstrapMethod, of host: Host, token: JoinToken? = nil)
    -> JSONValue
  {
    method == .report
      ? HostAgentReport(version: "9.9.9").json : Hosts.request(host, token: token)
  }

  @Test(arguments: certifiedMethods)
  func `a join token is no substitute for a host certificate`(method: BootstrapMethod) throws {
    let hosts = try Hosts(.small)
    let request = body(for: method, of: try hosts.record(1), token: try hosts.token(.all))
    let revision = hosts.cluster.store.revision
    Hosts.expectError(hosts.send(method, request), "host certificate")
    #expect(hosts.cluster.store.revision == revision)
  }

  @Test(arguments: [BootstrapMethod.renew, .leave, .change, .lockSettings, .report, .transfer])
  func `the certificate of an earlier host with the same name is rejected`(method: BootstrapMethod)
    throws
  {
    let hosts = try Hosts(.small)
    let current = try hosts.record(1)
    var earlier = current
    earlier.uid = String(repeating: "e", count: Host.uidLength)
    let revision = hosts.cluster.store.revision
    Hosts.expectError(
      hosts.send(method, body(for: method, of: current), from: hosts.client(earlier)),
      "h1 was removed")
    #expect(hosts.cluster.store.revision == revision)
  }

  @Test(arguments: [BootstrapMethod.renew, .leave, .change, .lockSettings, .report, .transfer])
  func `a removed host stays rejected if a restore brings its record back`(method: BootstrapMethod)
    throws
  {
    let hosts = try Hosts(.small)
    let worker = try hosts.record(1)
    var history = hosts[0].files.history
    history.recordHosts(hosts.list, removed: [worker.uid])
    try hosts.cluster.run(.save(history))
    Hosts.expectError(
      hosts.send(method, body(for: method, of: worker), from: hosts.client(worker)), "was removed")
  }

  @Test(arguments: [
    BootstrapMethod.discover, .settings, .join, .renew, .leave, .change, .registration,
    .lockSettings, .report,
  ])
  func `a worker node does not serve the calls of a control plane`(method: BootstrapMethod) throws {
    let hosts = try Hosts(.small)
    let server = try hosts.record(0)
    let response = hosts.send(
      method, body(for: method, of: server), from: hosts.client(server), to: 1)
    Hosts.expectError(response, "not a control plane host", status: 404)
    #expect(hosts.cluster.names == ["file.readAll"])
  }

  @Test func `a worker node accepts a restore notice, and gives its data only to a recipient`()
    throws
  {
    let hosts = try Hosts(.small)
    let server = hosts.client(try hosts.record(0))
    #expect(hosts.send(.restored, ["address": "10.0.0.1"], from: server, to: 1).status == 200)
    let request: JSONValue = ["item": HostInventory.Item(.image, "app").json]
    Hosts.expectError(hosts.send(.transfer, request, from: server, to: 1), "not the recipient")
    #expect(!hosts.cluster.names.contains("data.serve"))
  }

  @Test func `discovery needs neither credentials nor a quorum, and reveals no key`() throws {
    let hosts = try Hosts(.replicated)
    for host in [1, 2] { hosts.cluster.powerOff(host) }
    let response = hosts.send(.discover).body
    #expect(
      response.object?.members.map(\.name).sorted()
        == ["address", "authorities", "cluster", "time", "version"])
    #expect(response["address"] == "10.0.0.1")
    #expect(response["time"]?.int64 == hosts.cluster.world.clock.wall.milliseconds)
  }

  @Test func `a rejection is logged with the call and the peer, but not with the token`() throws {
    let hosts = try Hosts(.small)
    let token = try hosts.token(.node)
    let joining = Host(name: "h2", address: Hosts.address(3), roles: .all)
    #expect(hosts.send(.join, Hosts.request(joining, token: token)).status == 403)
    #expect(hosts.cluster.output.contains("call=join peer=10.0.0.99"))
    #expect(!hosts.cluster.output.contains(token.secret))
  }

  @Test func `a host can store only its own report`() throws {
    let hosts = try Hosts(.small)
    let (server, worker) = (try hosts.record(0), try hosts.record(1))
    Hosts.expectError(
      hosts.send(.report, ["state": 1], from: hosts.client(worker)), "invalid report")
    #expect(
      hosts.send(.report, body(for: .report, of: server), from: hosts.client(worker)).status == 200)
    let reports = hosts.cluster.store.records.reports
    #expect(reports.filter { $0.value.version == "9.9.9" }.map(\.key) == [worker.uid])
  }

  // MARK: - Leaving

  @Test func `leaving removes the caller, whichever host the request names`() throws {
    let hosts = try Hosts(.replicated)
    let worker = try hosts.record(3)
    let response = hosts.send(
      .leave, Hosts.request(try hosts.record(1)), from: hosts.client(worker))
    #expect(response.status == 200)
    #expect(hosts.list.hosts.map(\.name) == ["h0", "h1", "h2"])
    #expect(hosts.removed == [worker.uid])
  }

  @Test func `an expired certificate can be renewed, but cannot remove its host`() throws {
    let hosts = try Hosts(.small)
    let worker = try hosts.record(1)
    let expired = hosts.client(worker, validFor: .zero)
    Hosts.expectError(hosts.send(.leave, from: expired), "unexpired")
    #expect(hosts.send(.renew, Hosts.request(worker), from: expired).status == 200)
    #expect(hosts.list.contains(worker))
  }

  @Test func `the last server cannot leave`() throws {
    let hosts = try Hosts(.small)
    Hosts.expectError(hosts.send(.leave, from: hosts.client(try hosts.record(0))), "last host")
    #expect(hosts.members == ["h0-store"])
  }
}

@Suite struct `Renewal by the bootstrap server` {
  private func signedLeaves(_ hosts: Hosts) -> [LeafCertificateSpec] {
    hosts.cluster.effects.flatMap { effect -> [LeafCertificateSpec] in
      if case .keys(.issue(let leaves, _, _, _)) = effect { leaves } else { [] }
    }
  }

  @Test func `certificates follow the stored record, not the roles in the request`() throws {
    let hosts = try Hosts(.small)
    let worker = try hosts.record(1)
    _ = hosts.send(.renew, Hosts.request(worker), from: hosts.client(worker))
    let granted = signedLeaves(hosts).map(\.name)
    #expect(Set(signedLeaves(hosts).compactMap(\.hostUID)) == [worker.uid])
    #expect(!granted.contains(LeafCertificateSpec.root.name))

    var claimed = worker
    claimed.roles = [.store, .node]
    let response = hosts.send(.renew, Hosts.request(claimed), from: hosts.client(worker))
    #expect(signedLeaves(hosts).map(\.name) == granted)
    #expect(response.body["clusterKey"] == nil)
    #expect(try hosts.record(1) == worker)
  }

  @Test func `a node whose Node was deleted gets no certificates`() throws {
    let hosts = try Hosts(.small)
    let worker = try hosts.record(1)
    hosts.cluster.powerOff(1)
    hosts.write(.deleteNode(name: "h1"))
    Hosts.expectError(
      hosts.send(.renew, Hosts.request(worker), from: hosts.client(worker)), "Node h1 was deleted")
    #expect(signedLeaves(hosts).isEmpty)
  }

  @Test func `a node that the store has lost is registered before it gets certificates`() throws {
    let hosts = try Hosts(.small)
    let worker = try hosts.record(1)
    hosts.write(.deleteHost(name: "h1"))
    #expect(hosts.send(.renew, Hosts.request(worker), from: hosts.client(worker)).status == 200)
    #expect(hosts.list["h1"] == worker)
    #expect(hosts.order(of: ["keys.issue", "store.commit"]) == ["store.commit", "keys.issue"])
  }

  @Test(arguments: ["roles", "address", "pod range", "pod range index"])
  func `a node cannot gain anything by registering again`(field: String) throws {
    let hosts = try Hosts(.small)
    let (server, worker) = (try hosts.record(0), try hosts.record(1))
    var claimed = worker
    switch field {
    case "roles": claimed.roles = .all
    case "address": claimed.address = server.address
    case "pod range": claimed.podRangeIndex = server.podRangeIndex
    default: claimed.podRangeIndex = 60_000
    }
    hosts.write(.deleteHost(name: "h1"))
    #expect(hosts.send(.renew, Hosts.request(claimed), from: hosts.client(worker)).status == 403)
    #expect(hosts.list["h1"] == nil)
    #expect(signedLeaves(hosts).isEmpty)
  }

  @Test func `without a quorum, only servers get certificates`() throws {
    let hosts = try Hosts(.replicated)
    let (server, worker) = (try hosts.record(1), try hosts.record(3))
    for host in [1, 2] { hosts.cluster.powerOff(host) }
    let response = hosts.send(.renew, Hosts.request(server), from: hosts.client(server))
    #expect(SharedCAs(response.body["authorities"]) == hosts[0].disk.authorities)
    #expect(HostList(response.body["servers"])?.hosts.map(\.name) == ["h0", "h1", "h2"])
    #expect(hosts.send(.renew, Hosts.request(worker), from: hosts.client(worker)).status == 503)

    var earlier = server
    earlier.uid = worker.uid
    #expect(hosts.send(.renew, Hosts.request(server), from: hosts.client(earlier)).status == 403)
  }

  @Test func `nothing is signed if the store has lost the CAs`() throws {
    let hosts = try Hosts(.small)
    let worker = try hosts.record(1)
    hosts.cluster.store.set(ClusterRecords.authoritiesKey, to: nil)
    Hosts.expectError(
      hosts.send(.renew, Hosts.request(worker), from: hosts.client(worker)), "CA certificates",
      status: 503)
    #expect(signedLeaves(hosts).isEmpty)
  }

  @Test func `the registration call returns a host's member and its claims`() throws {
    let hosts = try Hosts(.small)
    hosts.cluster.world.addVolume("data", on: 1, in: 0)
    for (host, hasMember, claims) in [(0, true, [String]()), (1, false, ["default/data"])] {
      let client = hosts.client(try hosts.record(host))
      let member = hosts.send(.registration, ["checksMember": true], from: client).body
      #expect(member["hasMember"]?.bool == hasMember)
      #expect(member["isRemoved"] == false)
      #expect(
        hosts.send(.registration, ["listsClaims": true], from: client).body["claims"] == claims.json
      )
    }
  }
}

@Suite struct `Changes through the bootstrap server` {
  @Test func `a host cannot change another host's record, even with a token`() throws {
    let hosts = try Hosts(.replicated)
    var other = try hosts.record(1)
    other.roles = .node
    let request = Hosts.request(other, token: try hosts.token(.all))
    Hosts.expectError(
      hosts.send(.change, request, from: hosts.client(try hosts.record(3))), "only its own record")
    #expect(hosts.members.count == 3)
  }

  @Test(arguments: [HostRoles.all, [.node, .store], [.node, .controlPlane], .store])
  func `new roles need a token that allows all of them`(roles: HostRoles) throws {
    let hosts = try Hosts(.small)
    let worker = try hosts.record(1)
    var desired = worker
    (desired.roles, desired.generation) = (roles, worker.generation + 1)
    for token in [nil, try hosts.token(.node)] {
      Hosts.expectError(
        hosts.send(.change, Hosts.request(desired, token: token), from: hosts.client(worker)),
        "keelson token create --roles \(roles)")
    }
    #expect(try hosts.record(1) == worker)

    let request = Hosts.request(desired, token: try hosts.token(roles))
    let response = hosts.send(.change, request, from: hosts.client(worker))
    #expect(try hosts.record(1).roles == roles)
    #expect((response.body["clusterKey"]?.string != nil) == roles.contains(.controlPlane))
  }

  @Test func `a token that replaces a host does not change roles`() throws {
    let hosts = try Hosts(.small)
    var desired = try hosts.record(1)
    desired.roles = .all
    let request = Hosts.request(desired, token: try hosts.token(.all, replacing: "h1"))
    Hosts.expectError(hosts.send(.change, request, from: hosts.client(desired)), "replaces a host")
    #expect(try hosts.record(1).roles == .node)
  }

  @Test func `a control plane host's certificate alone does not get the cluster key`() throws {
    let hosts = try Hosts(.replicated)
    let server = try hosts.record(1)
    let response = hosts.send(.change, Hosts.request(server), from: hosts.client(server))
    #expect(Host(response.body["host"]) == server)
    #expect(response.body["clusterKey"]?.string == nil)
  }

  @Test func `a demotion needs no token only if a restore has reverted it`() throws {
    let hosts = try Hosts(.replicated)
    var desired = try hosts.record(2)
    desired.roles = .node
    Hosts.expectError(
      hosts.send(.change, Hosts.request(desired), from: hosts.client(desired)), "token")
    desired.generation += 1
    #expect(hosts.send(.change, Hosts.request(desired), from: hosts.client(desired)).status == 200)
    #expect(hosts.members == ["h0-store", "h1-store"])
    #expect(hosts.list.servers.hosts.map(\.name) == ["h0", "h1"])
  }

  @Test func `a worker node must send its request from its new address`() throws {
    let hosts = try Hosts(.small)
    let worker = try hosts.record(1)
    var desired = worker
    (desired.address, desired.podRangeIndex, desired.isServing) = (Hosts.address(9), 0, true)
    Hosts.expectError(
      hosts.send(.change, Hosts.request(desired), from: hosts.client(worker)),
      "came from 10.0.0.2, not from 10.0.0.9")
    #expect(hosts.send(.change, Hosts.request(desired), from: hosts.client(desired)).status == 200)
    var expected = worker
    (expected.address, expected.generation) = (desired.address, worker.generation + 1)
    #expect(try hosts.record(1) == expected)
  }

  @Test func `the addresses of hosts, the API, pods and Services are refused`() throws {
    let hosts = try Hosts(.small)
    try hosts.editPlan {
      $0.membership?.apiAddress = Hosts.address(100)
      $0.membership?.apiNames = ["10.0.0.101"]
    }
    let (plan, worker) = (try hosts.cluster.plan(), try hosts.record(1))
    let inRanges = [plan.nodeSettings.clusterRange, plan.network.serviceRange].compactMap {
      "\($0)".split(byte: "/").first.flatMap { IPv4Address(String($0)) }
    }.map { IPv4Address(bits: $0.bits + 7) }
    try #require(inRanges.count == 2)
    for address in [1, 100, 101].map(Hosts.address) + inRanges + [.loopback] {
      var desired = worker
      desired.address = address
      Hosts.expectError(
        hosts.send(.change, Hosts.request(desired), from: hosts.client(desired)), "\(address)")
    }
    #expect(try hosts.record(1) == worker)
  }
}
