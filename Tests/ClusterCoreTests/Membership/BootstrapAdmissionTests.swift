import Base
import EtcdAPI
import JSON
import Objects
import Testing

@testable import ClusterCore
@testable import Simulator

private typealias Hosts = MembershipHosts

private func newcomer(_ roles: HostRoles = .node, name: String = "h2", at last: UInt32 = 3) -> Host
{
  Host(name: name, address: Hosts.address(last), roles: roles)
}

@Suite struct `Creating join tokens` {
  @Test(arguments: [
    (HostRoles.node, Duration?.none, 24 * 3600), (.store, nil, 2 * 3600),
    (.controlPlane, nil, 2 * 3600), (.all, .seconds(600), 600),
  ])
  func `a token is valid until its time has passed`(roles: HostRoles, ttl: Duration?, seconds: Int)
    throws
  {
    let hosts = try Hosts(.small)
    let request = Hosts.request(newcomer(roles), token: try hosts.token(roles, ttl: ttl))
    let leases = hosts.cluster.effects.compactMap { effect -> Int64? in
      if case .store(.grantLease(let seconds)) = effect { seconds } else { nil }
    }
    #expect(try #require(leases.first) >= Int64(seconds))
    hosts.cluster.world.advanceTime(by: .seconds(seconds) - .milliseconds(1))
    #expect(hosts.send(.settings, request).status == 200)
    hosts.cluster.world.advanceTime(by: .milliseconds(1))
    Hosts.expectError(hosts.send(.settings, request), "expired")
  }

  @Test func `neither the store nor the disk has the secret`() throws {
    let hosts = try Hosts(.small)
    let token = try hosts.token()
    let stored = try #require(hosts.cluster.store[Bytes(JoinTokens.prefix + token.id)])
    #expect(!stored.value.text.contains(token.secret))
    #expect(!hosts[0].disk.files.values.contains { $0.text.contains(token.secret) })
    #expect(JoinTokens.records(in: [stored]).mapValues(\.roles) == [token.id: .node])
  }

  @Test(arguments: [
    (HostRoles.node, String?.none, [String]()), (HostRoles.all, nil, ["--roles", "all"]),
    (HostRoles([.store, .node]), nil, ["--roles", "store,node"]),
    (HostRoles.node, "h1", ["--name", "h1"]),
  ])
  func `the printed command has the flags that the token needs`(
    roles: HostRoles, name: String?, flags: [String]
  ) throws {
    let cluster = try Hosts(.small).cluster
    let create = JoinTokens.create(in: try cluster.plan(), roles: roles, replacing: name)
    let words = try #require(try cluster.run(create).contents).text.split(byte: " ").map { "\($0)" }
    #expect(words.prefix(3) == ["keelson", "join", "10.0.0.1"])
    #expect(Array(words.dropFirst(4)) == flags)
  }

  @Test func `a token that replaces a host has that host's roles by default`() throws {
    let hosts = try Hosts(.small)
    for (name, roles) in [("h0", try hosts.record(0).roles), ("absent", .node)] {
      let create = JoinTokens.create(in: try hosts.cluster.plan(), roles: nil, replacing: name)
      let records = JoinTokens.records(in: try hosts.cluster.run(create).store.range.kvs).values
      #expect(records.first { $0.replaced?.name == name }?.roles == roles)
      #expect(hosts.cluster.output.contains("no host named") == (name == "absent"))
    }
  }

  @Test func `a token is listed until it is deleted`() throws {
    let hosts = try Hosts(.small)
    let (cluster, token, plan) = (hosts.cluster, try hosts.token(), try hosts.cluster.plan())
    try cluster.run(JoinTokens.list(in: plan))
    #expect(cluster.output.contains(token.id) && !cluster.output.contains(token.secret))
    try cluster.run(JoinTokens.delete(token.id, in: plan))
    #expect(cluster.failure(of: JoinTokens.delete(token.id, in: plan)).contains("not found"))
  }

  @Test func `the firewall stays open until the last token expires`() throws {
    let hosts = try Hosts(.small)
    let now = hosts.cluster.world.clock.wall.milliseconds
    for hours in [48, 1] { _ = try hosts.token(ttl: .seconds(hours * 3600)) }
    #expect(
      hosts.cluster[file: Hosts.directory.joinTokenExpiryFile]?.text == "\(now + 48 * 3_600_000)")
    let order = ["store.commit", "file.write", "network.updateFirewall"]
    #expect(hosts.order(of: order) == order)
  }

  @Test func `a worker node names the hosts that can create a token`() throws {
    let hosts = try Hosts(.replicated)
    let create = JoinTokens.create(in: try hosts.cluster.plan(3), roles: .all)
    #expect(hosts.refusal(of: create, on: 3).contains("h0, h1, h2"))
    #expect(!hosts.cluster.names.contains("store.commit"))
  }
}

@Suite struct `Admitting hosts` {
  @Test(arguments: [BootstrapMethod.settings, .join])
  func `all invalid tokens get the same response`(method: BootstrapMethod) throws {
    let hosts = try Hosts(.small)
    let (valid, deleted) = (try hosts.token(), try hosts.token())
    let expired = try hosts.token(ttl: .seconds(1))
    hosts.cluster.store.set(Bytes(JoinTokens.prefix + deleted.id), to: nil)
    hosts.cluster.world.advanceTime(by: .seconds(1))
    let mixed = try #require(JoinToken("\(valid.id).\(deleted.secret).\(valid.pin)"))
    // The roles exceed those of the tokens, which must not show that a token exists.
    for token in [nil, deleted, expired, mixed] {
      let response = hosts.send(method, Hosts.request(newcomer(.all), token: token))
      #expect(response.status == 403)
      #expect(response.body == ["error": .string(JoinTokenRecord.unknownTokenMessage)])
    }
    #expect(hosts.list["h2"] == nil)
  }

  @Test(arguments: (1...7).map(HostRoles.init(rawValue:)))
  func `a token admits exactly the subsets of its roles`(granted: HostRoles) throws {
    let hosts = try Hosts(.small)
    let token = try hosts.token(granted)
    for roles in (1...7).map(HostRoles.init(rawValue:)) {
      let status = hosts.send(.settings, Hosts.request(newcomer(roles), token: token)).status
      #expect(status == (roles.isSubset(of: granted) ? 200 : 403), "\(roles)")
    }
    #expect(hosts.list["h2"] == nil)
  }

  @Test(arguments: (1...7).map(HostRoles.init(rawValue:)))
  func `a control plane host gets the cluster key, and any other gets certificates`(
    roles: HostRoles
  )
    throws
  {
    let hosts = try Hosts(.small)
    let body = hosts.send(.join, Hosts.request(newcomer(roles), token: try hosts.token(.all))).body
    let isControlPlane = roles.contains(.controlPlane)
    #expect(body["clusterKey"]?.string == (isControlPlane ? hosts[0].files.clusterKey : nil))
    #expect(body["leaves"]?.object?.members.isEmpty == isControlPlane)
    #expect(Host(body["host"]) == (try hosts.record(2)))
    // Other hosts must not use the new servers before they run.
    #expect(hosts.list.servers.hosts.map(\.name) == ["h0"])
  }

  @Test func `a node may not be newer than the control plane, but a server may`() throws {
    let hosts = try Hosts(.small)
    let token = try hosts.token(.all)
    let numbers = ProductVersion.text.split(byte: ".").compactMap { Int($0) }
    let next = "\(numbers[0]).\(numbers[1] + 1).0"
    for version in [next, "0.1.0", "", "latest"] {
      Hosts.expectError(
        hosts.send(.join, Hosts.request(newcomer(), token: token, version: version)), "version")
    }
    #expect(hosts.list["h2"] == nil)
    #expect(
      hosts.send(.join, Hosts.request(newcomer(.all), token: token, version: next)).status == 200)
  }

  @Test func `a request without a valid public key registers nothing`() throws {
    let hosts = try Hosts(.small)
    let request = Hosts.request(newcomer(), token: try hosts.token())
    var incomplete = try #require(request.object)
    incomplete["publicKey"] = nil
    Hosts.expectError(hosts.send(.join, .object(incomplete)), "publicKey")
    hosts.fail("keys.checkPublicKeys", with: HostList.Rejection("invalid key"))
    Hosts.expectError(hosts.send(.join, request), "invalid key")
    #expect(hosts.list["h2"] == nil)
  }

  @Test func `a node cannot take a name or the address of the API servers`() throws {
    let hosts = try Hosts(.small)
    try hosts.editPlan {
      $0.membership?.apiAddress = Hosts.address(100)
      $0.membership?.apiNames = ["API.example.com"]
    }
    let token = try hosts.token(.all)
    for (host, reason) in [
      (newcomer(name: "api.example.com"), "DNS name"), (newcomer(at: 100), "virtual IP"),
      (newcomer(name: "kubernetes.default"), "reserved"),
    ] {
      Hosts.expectError(hosts.send(.join, Hosts.request(host, token: token)), reason)
    }
    let server = newcomer(.all, name: "api.example.com")
    #expect(hosts.send(.join, Hosts.request(server, token: token)).status == 200)
  }

  @Test func `only the host that has the secret can repeat a join`() throws {
    let hosts = try Hosts(.small)
    let token = try hosts.token()
    let first = hosts.send(.join, Hosts.request(newcomer(), token: token, secret: "a"))
    let record = try #require(Host(first.body["host"]))
    for secret in ["b", record.uid] {
      Hosts.expectError(
        hosts.send(.join, Hosts.request(record, token: token, secret: secret)), "--replace h2")
    }
    let second = hosts.send(.join, Hosts.request(newcomer(), token: token, secret: "a"))
    #expect(Host(second.body["host"]) == record)
    #expect(hosts.removed.isEmpty)
  }

  @Test func `a removed host that joins with its old secret gets a new uid`() throws {
    let hosts = try Hosts(.small)
    let request = Hosts.request(newcomer(), token: try hosts.token())
    for _ in 0..<3 {
      #expect(hosts.send(.join, request).status == 200)
      try hosts.cluster.run(HostRemoval(try hosts.cluster.plan()).remove("h2"))
    }
    #expect(hosts.removed.count == 3)
  }

  @Test func `a replacement revokes the old host, keeps its Node, and works once`() throws {
    let hosts = try Hosts(.small)
    let old = try hosts.record(1)
    hosts.cluster.powerOff(1)
    let token = try hosts.token(replacing: "h1")
    Hosts.expectError(hosts.send(.join, Hosts.request(newcomer(), token: token)), "--name h1")
    #expect(hosts.send(.join, Hosts.request(old, token: token)).status == 200)
    #expect(hosts.removed == [old.uid])
    #expect(try hosts.record(1).podRangeIndex == old.podRangeIndex)
    #expect(hosts.node(1) != nil)
    Hosts.expectError(
      hosts.send(.join, Hosts.request(old, token: token, secret: "other")), "already joined")
    #expect(hosts.send(.join, Hosts.request(old, token: token)).status == 200)
  }

  @Test func `the name of a Node without a host needs a token that replaces it`() throws {
    let hosts = try Hosts(.small)
    hosts.cluster[object: ObjectKey(.node, name: "h2")] = ["metadata": ["name": "h2"]]
    Hosts.expectError(
      hosts.send(.join, Hosts.request(newcomer(), token: try hosts.token())),
      "kubectl delete node h2")
    let token = try hosts.token(replacing: "h2")
    #expect(hosts.send(.join, Hosts.request(newcomer(), token: token)).status == 200)
  }

  @Test func `a host that a restore has dropped keeps its address and pod range`() throws {
    let hosts = try Hosts(.small)
    let (token, dropped) = (try hosts.token(), try hosts.record(1))
    hosts.write(.deleteHost(name: "h1"))
    Hosts.expectError(hosts.send(.join, Hosts.request(newcomer(at: 2), token: token)), "used by h1")
    #expect(hosts.send(.join, Hosts.request(newcomer(), token: token)).status == 200)
    #expect(try hosts.record(2).podRangeIndex != dropped.podRangeIndex)
  }

  @Test func `two hosts that join at the same time get different pod ranges`() throws {
    let hosts = try Hosts(.small)
    let token = try hosts.token()
    hosts.cluster.script = { effect, _ in
      guard effect.name == "store.commit", hosts.list["rival"] == nil else { return false }
      let request = Hosts.request(newcomer(name: "rival", at: 9), token: token)
      _ = try hosts.cluster.world.run(
        BootstrapServer(.join, body: request, from: Hosts.anonymous).steps, on: 0)
      return false
    }
    let response = hosts.send(.join, Hosts.request(newcomer(), token: token))
    hosts.cluster.script = { _, _ in false }
    #expect(hosts.list.hosts.map(\.podRangeIndex).sorted() == [0, 1, 2, 3])
    #expect(Host(response.body["host"]) == hosts.list["h2"])
  }

  @Test func `in a store cluster, a store host is offered the control plane role`() throws {
    let hosts = try Hosts(.small)
    try hosts.editPlan { $0.isStoreCluster = true }
    for (asked, offered) in [
      (HostRoles.store, HostRoles([.store, .controlPlane])), (.node, .node),
    ] {
      let token = try hosts.token(asked)
      let offer = hosts.send(.settings, Hosts.request(newcomer(asked), token: token))
      #expect(offer.body["roles"] == offered.json)
      #expect(hosts.send(.settings, Hosts.request(newcomer(offered), token: token)).status == 200)
    }
  }
}
