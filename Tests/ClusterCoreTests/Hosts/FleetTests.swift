import Base
import JSON
import Testing

@testable import ClusterCore

@Suite struct `Host inventory files` {
  private let text = """
    cluster: {api-address: 10.0.0.100, static-pods: true, tls-san: [a.test, b.test]}
    ssh: {user: admin, port: 2222}
    files: {registries.yaml: mirrors.yaml}
    hosts:
    - {name: n1, address: 10.0.0.4, ssh: n1.test}
    - {name: s1, address: 10.0.0.2, roles: store}
    - {name: c1, address: 10.0.0.1, roles: [store, control-plane]}
    """

  @Test func `a host that can create the cluster is ordered first, and the nodes last`() throws {
    let inventory = try FleetInventory(Bytes(text))
    #expect(inventory.entries.map(\.destination) == ["10.0.0.1", "10.0.0.2", "n1.test"])
    #expect(inventory.entries.map(\.host.roles) == [[.store, .controlPlane], .store, .node])
    #expect(
      inventory.clusterFlags == [
        "--api-address=10.0.0.100", "--static-pods=true", "--tls-san=a.test", "--tls-san=b.test",
      ])
    #expect(inventory.ssh.port == 2222 && inventory.files == ["registries.yaml": "mirrors.yaml"])
  }

  @Test func `an inventory with a byte order mark and CRLF line endings is accepted`() throws {
    let saved = "\u{FEFF}---\r\n" + text.replacing("\n", with: "  # why\r\n") + "\r\n---\r\n"
    #expect(
      try FleetInventory(Bytes(saved)).entries.map(\.host)
        == FleetInventory(Bytes(text)).entries.map(\.host))
  }

  @Test(arguments: [
    ("roles: store", "role: store", "hosts[1]: unknown field \"role\""),
    ("roles: store", "roles: master", "hosts[1].roles: expected \"all\""),
    ("10.0.0.2", "s1.test", "hosts[1].address: expected an IPv4 address"),
    ("10.0.0.2", "10.0.0.4", "hosts[1]: duplicate address: already used by n1 at 10.0.0.4"),
    ("name: s1, ", "", "hosts[1].name: is missing"),
    ("[store, control-plane]", "node", "hosts: at least one host"),
    ("name: s1", "name: 01", "hosts[1].name: must be a string; put it in quotes"),
    ("roles: store", "ssh: n1.test", "hosts[1].ssh: the host n1 already uses this SSH destination"),
    ("10.0.0.2", "10.0.0.100", "hosts[1].address: must differ from cluster.api-address"),
    ("2222", "99999", "ssh.port"),
    ("registries.yaml", "../x", "files.../x: expected a path inside"),
    ("static-pods", "name", "cluster.name: not a cluster-wide setting"),
    ("files:", "ssh:", "line 3: duplicate key ssh"),
  ])
  func `an invalid inventory reports the invalid field`(
    right: String, wrong: String, message: String
  ) {
    let fault = #expect(throws: JSONFieldError.self) {
      try FleetInventory(Bytes(text.replacing(right, with: wrong)))
    }
    #expect(fault?.description.hasPrefix(message) == true)
  }

  @Test func `a randomly mutated inventory is either rejected or valid`() {
    var random = PRNG(seed: 1)
    var accepted = 0
    for _ in 0..<2000 {
      var bytes = Array(text.utf8)
      bytes[Int(random.next() % UInt64(bytes.count))] = UInt8(truncatingIfNeeded: random.next())
      guard let inventory = try? FleetInventory(Bytes(bytes)) else { continue }
      accepted += 1
      #expect(inventory.entries[0].host.roles.isSuperset(of: [.store, .controlPlane]))
      #expect(inventory.entries.allSatisfy { $0.host.validationError == nil })
    }
    #expect((1..<2000).contains(accepted))
  }
}

@Suite struct `Planning the changes that bring hosts in line with the inventory` {
  private let desired = host("n1", 4)
  private let plan = FleetPlan(program: "p", files: ["f": "1"], unit: "")
  private var cluster: String? = "ours"
  private var healthy = FleetPlan.HostState()

  init() {
    (healthy.program, healthy.files, healthy.hasCluster) = ("p", ["f": "1"], true)
    healthy.report = FleetHostReport(host: desired, cluster: "ours")
  }

  private func changes(_ drift: (inout FleetPlan.HostState) -> Void) throws -> [FleetPlan.Change] {
    var found = healthy
    drift(&found)
    return try plan.changes(for: desired, observed: found, in: cluster)
  }

  @Test func `the plan is empty for a healthy host, and has one change for each kind of drift`()
    throws
  {
    #expect(try changes { _ in } == [])
    #expect(try changes { $0.files["f"] = "2" } == [.copy(file: "f", isMissing: false)])
    #expect(
      try changes { $0.report?.stopped = ["a", "b"] } == [.start(drift: "not running (a, b)")])
    #expect(
      try changes { $0.report?.invalidCertificates = ["c"] } == [
        .start(drift: "no valid certificate (c)")
      ])
    #expect(try changes { $0.report?.outdated = ["a"] } == [.upgrade(processes: ["a"])])
  }

  @Test mutating func `the plan completes an interrupted server join`() throws {
    var server = host("c1", 1, .all)
    server.isServing = false
    healthy.report?.host = server
    #expect(
      try plan.changes(for: server, observed: healthy, in: cluster) == [
        .start(drift: "join was interrupted")
      ])
  }

  @Test mutating func `the plan creates a cluster only if there is none`() throws {
    let first: [FleetPlan.Change] = [
      .installProgram(isMissing: true), .copy(file: "f", isMissing: true),
    ]
    #expect(try changes { $0 = FleetPlan.HostState() } == first + [.join])
    cluster = nil
    #expect(try changes { $0 = FleetPlan.HostState() } == first + [.initialize])
  }

  @Test func `the plan changes nothing on a host with another cluster or identity`() {
    let drifts: [(inout FleetPlan.HostState) -> Void] = [
      { $0.report?.cluster = "theirs" }, { $0.report?.host = host("n1", 4, .all) },
      { $0.report = nil },
    ]
    for drift in drifts {
      #expect(throws: CommandError.self) {
        try changes { found in
          found.files = [:]
          drift(&found)
        }
      }
    }
  }
}
