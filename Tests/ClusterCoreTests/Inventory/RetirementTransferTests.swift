import AddOnBundles
import Base
import JSON
import Testing

@testable import ClusterCore
@testable import Simulator

/// The host h2 is retiring. h3 receives its images, and h1 its add-ons and backups.
private func retiringCluster() throws -> InventoryCluster {
  let hosts = try InventoryCluster()
  hosts[retirementOf: 2] = HostRetirement(node: "h3", controlPlane: "h1")
  return hosts
}

@Suite struct `The recipient of a retiring host's data` {
  private let hosts: InventoryCluster
  private var cluster: TestCluster { hosts.cluster }

  init() throws { hosts = try retiringCluster() }

  @Test(arguments: [(0, []), (1, ["b"]), (2, []), (3, ["app:1"]), (4, [])] as [(Int, [String])])
  func `copies only its own share, and only once`(host: Int, names: [String]) throws {
    hosts[items: 2] = [
      .init(.caKeys, "pki"), .image("app:1"), .init(.backup, "b"), .init(.volume, "pvc-1"),
    ]
    let state = try hosts.receive(on: host)
    #expect(hosts.fetchedItems.map(\.name) == names)
    // The source may get new data, so only the recipients keep polling.
    #expect((state.delay != nil) == !names.isEmpty)
    try hosts.receive(on: host)
    #expect(hosts.fetchedItems == [])
  }

  @Test func `copies images before backups, because pods wait for them`() throws {
    hosts[retirementOf: 2] = HostRetirement(node: "h1", controlPlane: "h1")
    hosts[items: 2] = [.init(.backup, "b"), .image("app:1")]
    try hosts.receive(on: 1)
    #expect(hosts.fetchedItems.map(\.kind) == [.image, .backup])
  }

  @Test func `keeps an image that it has built since the retirement began`() throws {
    hosts[items: 2] = [.image("app:1", digest: "sha256:old")]
    hosts[items: 3] = [.image("app:1", digest: "sha256:new")]
    #expect(cluster.failure(of: hosts.receiveStep, on: 3).contains("keelson image rm"))
    #expect(hosts.fetchedItems == [])
  }

  @Test func `does not take an add-on over without its data`() throws {
    try hosts.setAddOn("acme", on: "h2")
    cluster.world.hosts[1].isDiskFull = true
    #expect(cluster.failure(of: hosts.receiveStep, on: 1).contains("no space"))
    cluster.world.hosts[1].isDiskFull = false
    cluster.powerOff(2)
    _ = try? hosts.receive(on: 1)
    #expect(hosts.host(ofAddOn: "acme") == "h2")
  }

  @Test(arguments: [
    ("h2", AddOnRecord.State.disabled), ("h2", .disabling), ("h0", .enabled), ("h0", .enabling),
    ("h1", .enabled),
  ])
  func `leaves alone an add-on that is disabled or runs elsewhere`(
    owner: String, state: AddOnRecord.State
  ) throws {
    try hosts.setAddOn("acme", on: owner, state: state)
    try hosts.receive(on: 1)
    #expect(cluster.names.filter { $0.hasPrefix("data.") } == ["data.readInventory"])
  }

  @Test func `does not replace an add-on's data once the record names this host`() throws {
    try hosts.setAddOn("acme", on: "h1", state: .enabling)
    try hosts.receive(on: 1)
    #expect(hosts.fetchedItems == [] && cluster.names.contains("data.takeOverAddOn"))
  }

  @Test func `stops its standby before it replaces the add-on's data`() throws {
    try hosts.setAddOn("monitoring", on: "h2")
    let files = try hosts.install("monitoring", on: 1)
    cluster[file: files.standbyMarker, on: 1] = Bytes()
    try hosts.receive(on: 1)
    let order = ["process.terminate", "data.fetch", "data.takeOverAddOn"]
    #expect(cluster.names.filter(order.contains) == order)
    #expect(cluster[file: files.standbyMarker, on: 1] == nil)
  }

  @Test func `finishes the move of an add-on after it was killed at any point`() throws {
    try hosts.setAddOn("acme", on: "h2")
    let files = try hosts.install("acme", on: 2)
    let start = cluster.world
    try hosts.receive(on: 1)
    for limit in cluster.effects.indices {
      let trial = try InventoryCluster(start)
      #expect(throws: TestCluster.Interruption.self) {
        try trial.receive(on: 1, killedAfter: limit)
      }
      try trial.receive(on: 1)
      #expect(trial.host(ofAddOn: "acme") == "h1", "after \(limit)")
      #expect(trial[items: 1].contains(.init(.addOn, "acme")), "after \(limit)")
      #expect(trial.cluster[file: files.installationFile, on: 2] == nil, "after \(limit)")
    }
  }
}

@Suite struct `A retiring host's agent` {
  private let hosts: InventoryCluster
  private var cluster: TestCluster { hosts.cluster }

  init() throws { hosts = try retiringCluster() }

  private func request(_ item: JSONValue, from caller: Int?, uid: String? = nil) -> HostStep {
    let client = BootstrapServer.Client(
      address: "10.0.0.9",
      certificate: caller.map {
        ("h\($0)", [LeafCertificateSpec.organization(ofUID: uid ?? hosts.uid($0))], nil)
      })
    return BootstrapServer(.transfer, body: ["item": item], from: client).steps
  }

  private func isServed(_ step: HostStep, on host: Int = 2) -> Bool {
    do { try cluster.run(step, on: host) } catch {
      #expect(BootstrapServer.response(for: error).status == 403)
    }
    return cluster.names.contains("data.serve")
  }

  @Test(arguments: [
    (HostInventory.Item.image("app:1"), [3]), (.init(.backup, "b"), [1]),
    (.init(.addOn, "acme"), [1]), (.init(.caKeys, "pki"), []), (.init(.volume, "pvc-1"), []),
  ])
  func `serves each kind of item only to its recipient`(item: HostInventory.Item, allowed: [Int]) {
    #expect((0..<5).filter { isServed(request(item.json, from: $0)) } == allowed)
    #expect(!isServed(request(item.json, from: nil)))
  }

  @Test func `serves nothing to an earlier host with the recipient's name`() {
    let item = HostInventory.Item(.backup, "b").json
    #expect(!isServed(request(item, from: 1, uid: String(repeating: "e", count: 32))))
  }

  @Test func `is the only one that serves data`() {
    #expect(!isServed(request(HostInventory.Item(.backup, "b").json, from: 1), on: 0))
  }

  @Test(arguments: [.null, ["kind": "backup"], ["kind": "keys", "name": "pki"]] as [JSONValue])
  func `rejects a request without a valid item`(item: JSONValue) {
    #expect(!isServed(request(item, from: 1)))
  }

  @Test func `stops an add-on before it serves its data, and no other add-on`() throws {
    let (moved, other) = (try hosts.install("acme", on: 2), try hosts.install("rollouts", on: 2))
    #expect(isServed(request(HostInventory.Item(.addOn, "acme").json, from: 1)))
    let order = ["process.terminate", "data.serve"]
    #expect(cluster.names.filter(order.contains) == order)
    #expect(cluster[file: moved.installationFile, on: 2] == nil)
    #expect(cluster[file: other.installationFile, on: 2] != nil)
  }

  @Test func `keeps an add-on running for a rejected request or a backup of its name`() throws {
    let files = try hosts.install("acme", on: 2)
    #expect(!isServed(request(HostInventory.Item(.addOn, "acme").json, from: 3)))
    #expect(isServed(request(HostInventory.Item(.backup, "acme").json, from: 1)))
    #expect(cluster[file: files.installationFile, on: 2] != nil)
  }
}
