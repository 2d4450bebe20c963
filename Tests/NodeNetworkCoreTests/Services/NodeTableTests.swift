import Base
import NetworkModel
import NodeNetworkCore
import Testing

/// Expected behaviour: kubernetes.io/docs/reference/networking/virtual-ips.
@Suite struct `The Service table of a node` {
  private let network = NodeTableModel.network

  /// Returns the rows of n1 in zone east as `frontend backend...`, with `0.1` for 10.244.0.1:8080.
  private func rows(_ objects: String...) throws -> [String] {
    let nodes = [
      "{kind: Node, metadata: {name: n1, labels: {topology.kubernetes.io/zone: east}}}",
      "{kind: Node, metadata: {name: twin}, "
        + "status: {addresses: [{type: InternalIP, address: 192.0.2.1}]}}",
    ]
    var table = NodeServiceTable(node: "n1", networks: [network])
    _ = table.setHostAddresses([network.nodeAddress])
    let text = (objects + nodes).joined(separator: "\n---\n")
    _ = table.apply(try ServiceTableFile.records(in: Bytes(text)))
    return table.rows.map { frontend, row in
      let backends = row.backends.map { " \($0)".replacing("10.244.", with: "") }.joined()
      return "\(frontend)" + backends.replacing(":8080", with: "")
    }.sorted()
  }

  private func service(
    _ name: String = "web", at address: String = "10.96.0.5", ports: String = "{port: 80}",
    spec: String = "", meta: String = ""
  ) -> String {
    "kind: Service\nmetadata: {name: \(name), \(meta)}\n"
      + "spec: {clusterIP: \(address), ports: [\(ports)], \(spec)}"
  }

  /// The endpoints get the addresses 10.244.`number`.1 and so on.
  private func slice(
    _ number: Int = 0, of name: String = "web", ports: String = "{port: 8080}",
    endpoints: [String] = [""]
  ) -> String {
    "kind: EndpointSlice\nports: [\(ports)]\n"
      + "metadata: {name: s\(number), labels: {kubernetes.io/service-name: \(name)}}\nendpoints:\n"
      + zip(1..., endpoints).map { "- {addresses: [10.244.\(number).\($0)], \($1)}\n" }.joined()
  }

  @Test func `readiness, traffic policies and traffic distribution select the backends`() throws {
    let here = "nodeName: n1, zone: east"
    let near = "nodeName: n2, zone: east"
    let far = "nodeName: n3, zone: west"
    let unready = ", conditions: {ready: false}"
    let terminating = ", conditions: {ready: false, serving: true, terminating: true}"
    let (inner, outer) = ("internalTrafficPolicy: Local", "externalTrafficPolicy: Local")
    let (zone, node) = ("trafficDistribution: PreferClose", "trafficDistribution: PreferSameNode")
    let cases: [(spec: String, endpoints: [String], clusterIP: String, nodePort: String)] = [
      ("", [here, near + unready, far, far + terminating], " 0.1 0.3", " 0.1 0.3"),
      ("", [here + unready, far + terminating], " 0.2", " 0.2"),
      ("", [here + unready], "", ""),
      (inner, [here, far], " 0.1", " 0.1 0.2"),
      (inner, [far], "", " 0.1"),
      (inner, ["nodeName: twin", ""], " 0.1", " 0.1 0.2"),
      (outer, [here + terminating, far], " 0.2", " 0.1"),
      (zone, [here, near, far], " 0.1 0.2", " 0.1 0.2"),
      (zone, [near + terminating, far], " 0.2", " 0.2"),
      (zone, [near, ""], " 0.1 0.2", " 0.1 0.2"),
      (node, [here, near, far], " 0.1", " 0.1"),
      (node, [near, far], " 0.1", " 0.1"),
      ("\(zone), \(outer)", [near, far], " 0.1", ""),
    ]
    for (spec, endpoints, clusterIP, nodePort) in cases {
      let found = try rows(
        service(ports: "{port: 80, nodePort: 30080}", spec: spec), slice(endpoints: endpoints))
      let expected = ["10.96.0.5:80/TCP\(clusterIP)", "192.0.2.1:30080/TCP\(nodePort)"]
      #expect(found == expected, "\(spec): \(endpoints)")
    }
  }

  @Test func `a named port can have a different number in each slice`() throws {
    let found = try rows(
      service(ports: "{name: a, port: 80}, {name: b, port: 80, protocol: SCTP}"),
      slice(1, ports: "{name: a, port: 1}, {name: b, port: 2, protocol: SCTP}"),
      slice(2, ports: "{name: a, port: 3}, {name: b, port: 4, protocol: UDP}"))
    #expect(found == ["10.96.0.5:80/SCTP 1.1:2", "10.96.0.5:80/TCP 1.1:1 2.1:3"])
  }

  @Test func `a node port wins over an external IP, and an older Service over a newer one`() throws
  {
    let external = "externalIPs: [192.0.2.1, 192.0.2.9]"
    func createdIn(_ year: Int) -> String { "creationTimestamp: '\(year)-01-01T00:00:00Z'" }
    let found = try rows(
      service("a", at: "10.96.0.5", ports: "{port: 30080}", spec: external, meta: createdIn(2021)),
      service("b", at: "10.96.0.6", ports: "{port: 30080}", spec: external, meta: createdIn(2020)),
      service("c", at: "10.96.0.7", ports: "{port: 80, nodePort: 30080}", meta: createdIn(2022)),
      slice(1, of: "a"), slice(2, of: "b"), slice(3, of: "c"))
    #expect(found.dropFirst(3) == ["192.0.2.1:30080/TCP 3.1", "192.0.2.9:30080/TCP 2.1"])
  }

  @Test func `excluded Services and addresses get no forwarding rule`() throws {
    let dns = service(at: "10.96.0.10", ports: "{port: 53}")
    let balanced = "\nstatus: {loadBalancer: {ingress: [{ip: 192.0.2.9}]}}"
    let restricted = "type: LoadBalancer, loadBalancerSourceRanges: [192.0.2.0/24]"
    let plain = ["10.96.0.5:80/TCP"]
    let cases: [([String], [String])] = try [
      (rows(service(at: "None"), slice()), []),
      (rows(service(spec: "type: ExternalName, externalName: x"), slice()), []),
      (rows(service(meta: "labels: {service.kubernetes.io/service-proxy-name: x}")), []),
      (rows(service(meta: "labels: {service.kubernetes.io/headless: ''}")), []),
      (rows(service(spec: "externalIPs: [10.244.0.1, 10.96.0.1, 127.0.0.1, 239.0.0.1]")), plain),
      (rows(service(), slice().replacing("10.244", with: "127.0")), plain),
      (rows(service(spec: restricted) + balanced), plain + ["192.0.2.9:80/TCP"]),
      (rows(service(spec: "type: LoadBalancer") + balanced), plain + ["192.0.2.9:80/TCP"]),
      (rows(dns), []), (rows(dns, slice()), ["10.96.0.10:53/TCP 0.1"]),
    ]
    for (found, expected) in cases { #expect(found == expected) }
  }

  @Test func `a frontend forwards only to endpoints of its own IP family`() throws {
    let second = try NodeNetworkSettings(
      nodeAddress: #require(IPAddress("fd00::1")), clusterRange: #require(IPRange("fd01::/56")),
      serviceRange: #require(IPRange("fd02::/112")))
    var table = NodeServiceTable(node: "n1", networks: [network, second])
    _ = table.setHostAddresses([network.nodeAddress, second.nodeAddress])
    let objects = [
      service(ports: "{port: 80, nodePort: 30080}", spec: "clusterIPs: [10.96.0.5, 'fd02::5']"),
      slice(), slice(1).replacing("10.244.1.1", with: "'fd01::7'"),
      service("old", at: "10.96.0.6", spec: "externalIPs: ['fd03::1']"),
    ]
    _ = table.apply(try ServiceTableFile.records(in: Bytes(objects.joined(separator: "\n---\n"))))
    let expected = [
      "10.96.0.5:80/TCP [10.244.0.1:8080]", "10.96.0.6:80/TCP []",
      "192.0.2.1:30080/TCP [10.244.0.1:8080]", "[fd00::1]:30080/TCP [[fd01::7]:8080]",
      "[fd02::5]:80/TCP [[fd01::7]:8080]",
    ]
    #expect(table.rows.map { "\($0) \($1.backends)" }.sorted() == expected)
  }

  @Test func `incremental changes produce the same table as a model computed from scratch`() throws
  {
    for seed in 1...30 as ClosedRange<UInt64> {
      var model = NodeTableModel(seed: seed)
      var table = NodeServiceTable(node: "n1", networks: [network])
      var kernel: [Frontend: VirtualService] = [:]
      for step in 0..<100 {
        let changes =
          step % 10 == 3
          ? table.setHostAddresses(model.randomHostAddresses()) : table.apply(model.randomChanges())
        #expect(Set(changes.map(\.frontend)).count == changes.count)
        for change in changes {
          #expect(change.old == kernel[change.frontend] && change.old != change.new)
          kernel[change.frontend] = change.new
        }
        try #require(kernel == model.rows && kernel == table.rows, "seed \(seed), step \(step)")
      }
    }
  }
}
