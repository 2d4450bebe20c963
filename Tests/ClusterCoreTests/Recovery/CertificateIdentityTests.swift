import Base
import JSON
import Testing

@testable import ClusterCore
@testable import Simulator

@Suite struct `The certificates that a host needs` {
  private static let roles: [HostRoles] = (1...7).map(HostRoles.init(rawValue:))

  private func leaves(
    _ roles: HostRoles, name: String = "h0", address: String = "10.0.0.1",
    apiNames: [String] = [], hasSingleCA: Bool = false
  ) throws -> [LeafCertificateSpec] {
    var host = Host(name: name, address: try #require(IPv4Address(address)), roles: roles)
    host.uid = "uid"
    var membership = HostMembership(
      host: host, hostNetwork: IPv4Range(host.address, prefixLength: 24))
    membership.apiNames = apiNames
    var plan = ClusterPlan(token: "cluster", members: [], nodes: [])
    plan.hasSingleCA = hasSingleCA
    plan.setMembership(membership)
    let environment = SimulatedMachine(name: name, address: host.address).files.environment
    return LeafCertificateSpec.all(of: plan, in: environment)
  }

  @Test(arguments: roles)
  func `a host has privileged identities only for its own roles`(roles: HostRoles) throws {
    let leaves = try leaves(roles)
    let groups = Set(leaves.flatMap(\.groups))
    #expect(groups.contains("root") == roles.isServer)
    #expect(leaves.contains { $0.domain == .storePeers } == roles.contains(.store))
    for group in ["system:masters", "apiserver", "controller-manager", "scheduler"] {
      #expect(groups.contains(group) == roles.contains(.controlPlane), "\(group)")
    }
    for group in ["node", "dns", "system:nodes"] {
      #expect(groups.contains(group) == roles.contains(.node), "\(group)")
    }
  }

  @Test(arguments: roles, [true, false])
  func `every client certificate but the administrator's is revoked with its host`(
    roles: HostRoles, hasSingleCA: Bool
  ) throws {
    let leaves = try leaves(roles, hasSingleCA: hasSingleCA)
    let kept = leaves.filter { $0.usage != .server && $0.hostUID != "uid" }.map(\.user)
    #expect(kept == (roles.contains(.controlPlane) ? ["kubernetes-admin"] : []))
    #expect(leaves.allSatisfy { ($0.domain == .common) == hasSingleCA })
  }

  @Test func `no valid host name makes a node use the file or the user of another certificate`()
    throws
  {
    let others = try leaves(.controlPlane, name: "other")
    let names = others.flatMap { [$0.user, String($0.name.split(byte: "/")[1])] } + ["hollow"]
    for name in Set(names).subtracting(["other"]).sorted()
    where Host(name: name, address: IPv4Address(bits: 0x0A00_0001), roles: .all).validationError
      == nil
    {
      for hasSingleCA in [true, false] {
        let files = try leaves(.all, name: name, hasSingleCA: hasSingleCA).map(\.name)
        #expect(Set(files).count == files.count, "\(name)")
      }
      #expect(!others.contains { $0.user == name }, "\(name)")
    }
  }

  @Test(arguments: [
    ("10.0.0.5", HostRoles.node, true), ("10.96.0.1", .node, false), ("10.0.0.50", .node, false),
    ("10.0.0.50", .all, true),
  ])
  func `a worker node gets no serving certificate for an address of the API`(
    address: String, roles: HostRoles, isIncluded: Bool
  ) throws {
    let agent = try leaves(roles, address: address, apiNames: ["10.0.0.50"]).first {
      $0.name == "agents/h0"
    }
    #expect(agent?.addresses == (isIncluded ? [address] : []))
  }

  @Test func `with a single CA, only members have the name that the peer port accepts`() throws {
    let leaves = try leaves(.all, hasSingleCA: true)
    let peers = leaves.filter { $0.user == LeafCertificateSpec.peerName }
    #expect(peers.map(\.name) == ["members/h0-store-peer"])
    #expect(peers.first?.addresses.contains("10.0.0.1") == true)
  }
}

/// The expected access is the table in `keelson help roles`.
@Suite struct `The default certificate roles` {
  /// Returns "none", "read" or "readwrite" for a client with the CN n1.
  private func access(of role: String, to key: String) -> String {
    let roles = DefaultCertificateRoles.document.json?["roles"]?.array ?? []
    let permissions = roles.first { $0["name"]?.string == role }?["permissions"]?.array ?? []
    return permissions.filter {
      guard let granted = $0["key"]?.string?.replacing(bytes: "{cn}", with: "n1") else {
        return false
      }
      return $0["prefix"] == true ? key.hasPrefix(granted) : key == granted
    }.compactMap { $0["access"]?.string }.max() ?? "none"
  }

  @Test(arguments: [
    ("/nodes/n1/actual/pods/a", "readwrite"), ("/nodes/n1/heartbeat", "readwrite"),
    ("/network/wireguard/n1", "readwrite"), ("/network/wireguard/n10", "read"),
    ("/nodes/n1/grants/registry/secrets/ns/db", "read"), ("/nodes/n10/heartbeat", "none"),
    ("/cluster/authorities", "read"), ("/registry/csidrivers/a", "read"),
    ("/registry/secrets/ns/db", "none"), ("/registry/pods/ns/a", "none"),
  ])
  func `a node writes only its own status`(key: String, expected: String) {
    #expect(access(of: "node", to: key) == expected)
  }

  @Test(
    arguments: [
      ("/registry/secrets/ns/db", ["controller-manager", "apiserver"], []),
      ("/registry/pods/ns/a", ["controller-manager", "scheduler", "apiserver"], []),
      ("/registry/nodes/n2", ["controller-manager", "apiserver"], ["scheduler"]),
      ("/registry/priorityclasses/a", ["controller-manager", "apiserver"], ["scheduler"]),
      ("/registry/storageclasses/a", ["controller-manager", "apiserver"], ["scheduler"]),
      ("/nodes/n2/heartbeat", ["controller-manager"], ["apiserver"]),
      ("/network/policy/a", ["controller-manager"], ["dns", "apiserver"]),
      ("/network/services/a", ["controller-manager"], ["dns"]),
      ("/election/scheduler/1", ["scheduler"], ["controller-manager", "apiserver"]),
      ("/election/scheduler-batch/1", ["scheduler"], ["controller-manager", "apiserver"]),
      ("/allocations/a", ["controller-manager", "apiserver"], []),
      ("/history/key", ["apiserver"], []), ("/page/session", ["apiserver"], []),
      ("/cluster/authorities", [], []), (JoinTokens.prefix + "a", [], []),
    ] as [(String, [String], [String])])
  func `each component has only the documented access`(
    key: String, writers: [String], readers: [String]
  ) {
    let roles = ["dns", "controller-manager", "scheduler", "apiserver"]
    #expect(roles.filter { access(of: $0, to: key) == "readwrite" } == writers)
    #expect(roles.filter { access(of: $0, to: key) == "read" } == readers)
  }

  @Test func `a reconciler's role is never changed, and never overlaps another one`() throws {
    let cluster = try TestCluster()
    func add(_ name: String, actual: String) throws -> HostStep {
      let step = DefaultCertificateRoles.add(
        "reconciler:" + name, desired: Bytes("/in/"), actual: Bytes(actual), state: Bytes("/state/")
      )
      return .withStore(of: try cluster.plan(), step)
    }
    for name in ["a", "a", "b"] { try cluster.run(add(name, actual: "/out/")) }
    #expect(try cluster.failure(of: add("a", actual: "/other/")).contains("different permissions"))
    #expect(try cluster.failure(of: add("c", actual: "/out/c/")).contains("overlaps"))
    #expect(cluster.store.roles.json?["roles"]?.array?.count == 7)
  }
}
