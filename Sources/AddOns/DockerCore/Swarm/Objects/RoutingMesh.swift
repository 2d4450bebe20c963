import JSON
public import KubeClientCore

/// Publishes ports on every node, like Docker Swarm's routing mesh.
///
/// A port that is in the node port range or has no published number becomes a node port. Any other
/// port is exposed by a Service whose external IPs are the nodes' addresses.
public struct RoutingMesh {
  private let state: SwarmState

  private static let nodePorts = 30000...32767

  /// The ports that cannot be published, because the mesh would divert traffic from the hosts' own
  /// servers.
  private static let reserved: [String: [Int]] = [
    "TCP": [22, 2379, 2380, 2381, 6443, 6444, 10250, 12379, 12381, 22379, 22381, 29379, 29381],
    "UDP": [6444, 8472],
  ]

  public init(_ state: SwarmState) { self.state = state }

  private var addresses: JSONValue {
    .stringArray(state.nodes.flatMap(\.ipAddresses).distinct(by: \.self))
  }

  /// The writes that add the published ports to nodes that have joined, and remove them from nodes
  /// that have left.
  public var repairWrites: [APIWrite] {
    state.networkServices.compactMap { service in
      let current = service[at: "spec.externalIPs"]
      guard service.objectLabels[SwarmMetadata.managed] != nil, !current.isNull,
        current != addresses, !state.nodes.isEmpty
      else { return nil }
      return APIObjectReference(of: service).map {
        .patch($0, ["spec": ["externalIPs": addresses]])
      }
    }
  }

  /// Returns the Services that publish the ports and select the pods with these labels.
  func services(for ports: [ComposePort], of spec: SwarmServiceSpec, labels: JSONValue)
    throws(SwarmError) -> [JSONValue]
  {
    for port in ports { try checkIsFree(port, for: spec) }
    return [false, true].compactMap { isNodePort -> JSONValue? in
      let own = ports.filter { ($0.published.map(Self.nodePorts.contains) ?? true) == isNodePort }
      if own.isEmpty { return .none }
      let name = KubernetesNames.dnsLabel(spec.key + (isNodePort ? "-published" : "-mesh"))
      let entries = own.map {
        $0.servicePortEntry(at: $0.published ?? $0.target, isNodePort: isNodePort)
      }
      var fields: JSONValue = isNodePort ? ["type": "NodePort"] : ["externalIPs": addresses]
      fields[at: "selector"] = labels
      fields[at: "ports"] = .array(entries.distinct(by: \.self))
      return APIObjectReference("v1", "Service", namespace: spec.namespace, name: name)
        .makeObject(["metadata": ["labels": labels], "spec": fields])
    }
  }

  private func checkIsFree(_ port: ComposePort, for spec: SwarmServiceSpec) throws(SwarmError) {
    guard let number = port.published else { return }
    if Self.reserved[port.transport]?.contains(number) == true {
      throw .portInUse(number, by: "a system service on the nodes")
    }
    for other in state.networkServices where !spec.owns(other) {
      let isUsed = PublishedPort.publishedPorts(of: other).contains {
        $0.transport == port.transport.lowercased() && $0.number == number
      }
      guard isUsed else { continue }
      let owner = state.services.first { $0.spec.owns(other) }?.name
      throw .portInUse(number, by: "service '\(owner ?? "\(other.namespace)/\(other.name)")'")
    }
  }
}

extension ComposePort {
  /// Returns the Service port entry that forwards `number` to this port's target.
  func servicePortEntry(at number: Int, isNodePort: Bool = false) -> JSONValue {
    .omittingEmpty([
      "name": .string("\(transport.lowercased())-\(number)"), "protocol": .string(transport),
      "port": .integer(number), "targetPort": .integer(target),
      "nodePort": isNodePort && published != nil ? .integer(number) : .null,
    ])
  }
}
