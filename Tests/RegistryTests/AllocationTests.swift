import Base
import JSON
import Objects
import ReconcilerKit
import Registry
import Testing

/// Expected behaviour: kubernetes.io/docs/reference/networking/virtual-ips and KEP-3070.
@Suite struct `Allocation of Service IPs and node ports` {
  private func service(
    _ name: String = "s", _ spec: [(String, JSONValue)] = []
  ) -> JSONValue {
    spec.reduce(
      [
        "metadata": ["name": .string(name), "namespace": "default"],
        "spec": ["selector": ["a": "b"], "ports": [["port": 80]]],
      ]
    ) { $0.with("spec.\($1.0)", $1.1) }
  }

  private func allocations(_ cluster: ClusterHistory) -> [String] {
    cluster.view.objects(in: .allocations).map(\.key.bytes.text)
  }

  @Test func `the store keys that reserve a Service's IP and node port are deleted with it`() throws
  {
    var cluster = ClusterHistory()
    let created = try cluster.create(.service, service("s", [("type", "NodePort")]))
    let address = try #require(created.at("spec.clusterIP")?.string)
    let port = try #require(created.at("spec.ports.0.nodePort")?.int64)
    #expect(
      allocations(cluster) == [
        "/allocations/clusterip/\(address)", "/allocations/nodeport/\(port)",
      ])
    let owner = try #require(cluster.view[.allocation(.clusterAddress, name: address)])
    #expect(owner.json["name"] == "s" && owner.json["uid"]?.string == created.meta.uid)
    let removal = try cluster.commit(.delete(created, DeleteOptions()))
    // The Service, its address, its port and its Endpoints are deleted in one Txn.
    #expect(removal.writes.count == 4 && allocations(cluster).isEmpty)
  }

  @Test func `a Service with a finalizer keeps its address until it is deleted`() throws {
    var cluster = ClusterHistory()
    let created = try cluster.create(
      .service, service().with("metadata.finalizers", ["a.example/f"]))
    try cluster.commit(.delete(created, DeleteOptions()))
    #expect(allocations(cluster).count == 1)
    let leaving = try #require(cluster.current(created))
    try cluster.commit(.update(from: leaving, to: leaving.with("metadata.finalizers", [])))
    #expect(allocations(cluster).isEmpty && cluster.current(created) == nil)
  }

  /// Returns the allocations that the stored Services specify.
  private func expectedAllocations(_ cluster: ClusterHistory) -> [String] {
    var names: [String] = []
    for service in cluster.view.objects(.service) where service.at("spec.type") != "ExternalName" {
      for address in service.at("spec.clusterIPs")?.array ?? [] {
        if let text = address.string, text != "None" { names.append("clusterip/\(text)") }
      }
      let ports = service.at("spec.ports")?.array ?? []
      for port in ports.map({ $0["nodePort"]?.int64 }) + [
        service.at("spec.healthCheckNodePort")?.int64
      ] {
        if let port, port > 0 { names.append("nodeport/\(port)") }
      }
    }
    return Set(names.map { "/allocations/\($0)" }).sorted()
  }

  @Test(arguments: UInt64(1)...12)
  func `allocation keys match the Services after any sequence of operations`(
    seed: UInt64
  ) throws {
    var random = PRNG(seed: seed)
    var cluster = ClusterHistory(seed: seed)
    var rejected = 0
    for _ in 0..<120 {
      let name = ["a", "b", "c"][random.randomBelow(3)]
      let key = ObjectKey(.service, namespace: "default", name: name)
      let type = ["ClusterIP", "NodePort", "LoadBalancer", "ExternalName"][random.randomBelow(4)]
      let ports = (0..<1 + random.randomBelow(3)).map { position -> JSONValue in
        ["name": .string("p\(position)"), "port": .number(80 + Int64(position))]
      }
      var fields: [(String, JSONValue)] = [("type", .string(type)), ("ports", .array(ports))]
      if type == "ExternalName" { fields.append(("externalName", "a.example")) }
      if type == "LoadBalancer", random.randomBelow(2) == 0 {
        fields.append(("externalTrafficPolicy", "Local"))
      }
      if random.randomBelow(6) == 0 {
        fields.append(("clusterIP", ["None", "10.96.0.77", "10.96.0.78"][random.randomBelow(3)]))
      }
      let manifest = service(name, fields)
        .with("metadata.finalizers", random.randomBelow(5) == 0 ? ["a.example/f"] : [])
      do {
        if let current = cluster.view[key] {
          switch random.randomBelow(4) {
          case 0: try cluster.commit(.delete(current, DeleteOptions()))
          case 1: try cluster.commit(.update(from: current, to: manifest.members))
          default:
            var changed = JSONValue.object(current.json)
            for (field, value) in fields { changed = changed.with("spec.\(field)", value) }
            if random.randomBelow(2) == 0 { changed = changed.with("metadata.finalizers", []) }
            try cluster.commit(.update(from: current, to: changed.members))
          }
        } else {
          try cluster.commit(.create(.service, manifest.members))
        }
      } catch is WriteRejection {
        rejected += 1
      }
      #expect(allocations(cluster) == expectedAllocations(cluster))
    }
    #expect(rejected < 100)
  }

  @Test func `changing a Service's type allocates and releases addresses and ports`() throws {
    var cluster = ClusterHistory()
    var created = try cluster.create(.service, service())
    let address = try #require(created.at("spec.clusterIP"))
    try cluster.commit(.update(from: created, to: created.with("spec.type", "NodePort")))
    created = try #require(cluster.current(created))
    #expect(created.at("spec.clusterIP") == address && allocations(cluster).count == 2)
    try cluster.commit(.update(from: created, to: created.with("spec.type", "ClusterIP")))
    created = try #require(cluster.current(created))
    #expect(created.at("spec.ports.0.nodePort") == nil && allocations(cluster).count == 1)
    #expect(created.at("spec.externalTrafficPolicy") == nil)
    let external = JSONValue.object(created.with("spec.type", "ExternalName"))
      .with("spec.externalName", "e.example")
    try cluster.commit(.update(from: created, to: external.members))
    created = try #require(cluster.current(created))
    #expect(created.at("spec.clusterIP") == nil && allocations(cluster).isEmpty)
  }

  @Test func `an update that omits allocated values keeps them`() throws {
    var cluster = ClusterHistory()
    let created = try cluster.create(.service, service("s", [("type", "NodePort")]))
    let again = service("s", [("type", "NodePort")]).members
    #expect(try cluster.commit(.update(from: created, to: again)).writes.isEmpty)
  }

  @Test func `concurrent allocations of one address conflict on its key`() throws {
    var cluster = ClusterHistory()
    var stale = cluster
    let explicit = [("clusterIP", JSONValue.string("10.96.7.7"))]
    _ = try cluster.create(.service, service("one", explicit))
    // Another server does not see the first Service yet.
    let late = try stale.commit(.create(.service, service("two", explicit).members))
    #expect(throws: ClusterView.CompareFailure.self) { try cluster.view.apply(late, at: 100) }
  }

  @Test func `a range can be allocated completely, and then allocation fails`() throws {
    var cluster = ClusterHistory()
    cluster.registry.serviceRanges = ServiceRanges(
      network: "10.96.0.0/27", nodePorts: 30000...30003)
    // The range has 30 addresses. The first is reserved for the API server and the tenth for DNS.
    for number in 0..<28 { _ = try cluster.create(.service, service("s\(number)")) }
    let addresses = Set(cluster.view.objects(.service).compactMap { $0.at("spec.clusterIP") })
    #expect(addresses.count == 28 && addresses.isDisjoint(with: ["10.96.0.1", "10.96.0.10"]))
    let rejection = cluster.rejection(of: .create(.service, service("last").members))
    #expect(
      rejection?.message
        == "Internal error occurred: failed to allocate a serviceIP: range is full")
    let headless = service("ports", [("type", "NodePort")])
    try cluster.commit(
      .delete(try #require(cluster.view.objects(.service).first), DeleteOptions()))
    let ports: JSONValue = .array(
      (0..<5).map { ["name": .string("p\($0)"), "port": .number(80 + $0)] })
    let full = cluster.rejection(
      of: .create(.service, headless.with("spec.ports", ports).members))
    #expect(
      full?.message == "Internal error occurred: failed to allocate a nodePort: range is full")
  }

  @Test func `dynamic allocation avoids the low addresses that are meant for static assignment`()
    throws
  {
    for seed in 1...20 as ClosedRange<UInt64> {
      var cluster = ClusterHistory(seed: seed)
      let created = try cluster.create(.service, service())
      let parts = (created.at("spec.clusterIP")?.string ?? "").split(separator: ".")
      // 10.96.0.1 to 10.96.1.0 are the first 256.
      #expect(parts.count == 4 && (Int(parts[2]) ?? 0) * 256 + (Int(parts[3]) ?? 0) > 256)
    }
  }

  /// Helm charts write `clusterIP: ""`, and apply merges it with the allocated `clusterIPs`.
  @Test func `an empty clusterIP in an update keeps the allocated address`() throws {
    var cluster = ClusterHistory()
    let created = try cluster.create(.service, service())
    #expect(
      try cluster.commit(.update(from: created, to: created.with("spec.clusterIP", ""))).writes
        .isEmpty)
  }

  /// registry/core/service patchAllocatedValues
  @Test func `a port keeps its node port while its name is unchanged`() throws {
    var cluster = ClusterHistory()
    let created = try cluster.create(.service, service("s", [("type", "NodePort")]))
    let other = service("s", [("type", "NodePort"), ("ports", [["port": 81]])])
    try cluster.commit(.update(from: created, to: other.members))
    let now = try #require(cluster.current(created))
    #expect(now.at("spec.ports.0.port") == 81)
    #expect(now.at("spec.ports.0.nodePort") == created.at("spec.ports.0.nodePort"))
  }

  /// registry/core/service dropTypeDependentFields
  @Test func `changing the type drops fields that the new type does not use`() throws {
    var cluster = ClusterHistory()
    let created = try cluster.create(.service, service("s", [("type", "NodePort")]))
    let ports = created.at("spec.ports")?.array ?? []
    let grown: JSONValue = .array(
      ports.map { $0.with("name", "a") } + [["name": "b", "port": 443]])
    let plain = JSONValue.object(created.with("spec.type", "ClusterIP")).with("spec.ports", grown)
    try cluster.commit(.update(from: created, to: plain.members))
    let now = try #require(cluster.current(created))
    #expect(now.at("spec.ports.0.nodePort") == nil && now.at("spec.ports.1.port") == 443)
    let external = JSONValue.object(now.with("spec.type", "ExternalName"))
      .with("spec.externalName", "e.example").with("spec.clusterIP", "")
    try cluster.commit(.update(from: now, to: external.members))
    #expect(cluster.current(created)?.at("spec.ipFamilies") == nil)
  }

  @Test func `load balancer addresses are removed when the type changes`() throws {
    var cluster = ClusterHistory()
    let created = try cluster.create(.service, service("s", [("type", "LoadBalancer")]))
    let served = created.with("status.loadBalancer.ingress", [["ip": "198.51.100.20"]])
    try cluster.commit(.updateStatus(from: created, to: served))
    let now = try #require(cluster.current(created))
    #expect(now.at("status.loadBalancer.ingress.0.ip") == "198.51.100.20")
    try cluster.commit(.update(from: now, to: now.with("spec.type", "ClusterIP")))
    #expect(cluster.current(created)?.at("status.loadBalancer") == [:])
  }

  @Test(arguments: ["PreferSameNode", "PreferSameZone"] as [JSONValue])
  func `every trafficDistribution that the proxy supports is accepted`(value: JSONValue) throws {
    var cluster = ClusterHistory()
    let created = try cluster.create(.service, service("s", [("trafficDistribution", value)]))
    #expect(created.at("spec.trafficDistribution") == value)
  }

  /// registry/core/service initNodePorts
  @Test func `a new Service gets one node port for each port number`() throws {
    var cluster = ClusterHistory()
    let both: JSONValue = [
      ["name": "t", "port": 53, "protocol": "TCP"], ["name": "u", "port": 53, "protocol": "UDP"],
    ]
    let created = try cluster.create(
      .service, service("s", [("type", "NodePort"), ("ports", both)]))
    #expect(created.at("spec.ports.0.nodePort") == created.at("spec.ports.1.nodePort"))
    // An update that omits the node ports keeps both.
    let again = service("s", [("type", "NodePort"), ("ports", both)]).members
    #expect(try cluster.commit(.update(from: created, to: again)).writes.isEmpty)
    let one: JSONValue = [
      ["name": "t", "port": 80, "protocol": "TCP", "nodePort": 30400],
      ["name": "u", "port": 53, "protocol": "UDP", "nodePort": 30400],
    ]
    let rejected = service("two", [("type", "NodePort"), ("ports", one)])
    #expect(
      cluster.rejection(of: .create(.service, rejected.members))?.message.hasSuffix(
        "spec.ports[1].nodePort: Invalid value: 30400: provided port is already allocated")
        == true)
  }

  @Test func `ports with the same number share a requested node port`() throws {
    var cluster = ClusterHistory()
    let both: JSONValue = [
      ["name": "t", "port": 53, "protocol": "TCP", "nodePort": 30053],
      ["name": "u", "port": 53, "protocol": "UDP", "nodePort": 30053],
    ]
    _ = try cluster.create(.service, service("s", [("type", "NodePort"), ("ports", both)]))
    #expect(allocations(cluster).contains("/allocations/nodeport/30053"))
    #expect(allocations(cluster).count == 2)
  }
}
