import NodeNetworkCore
import Base
import JSON
import NetworkModel
import Objects

/// Finds the Service behind an address, and the endpoints to which it should lead.
extension NetworkWalk {
  mutating func way(from client: Party, to address: IPAddress) throws(Halt) -> Way {
    let host = scene.party(at: address)
    let owners = scene[.service].filter {
      let record = ServiceRecord($0.json)
      return (record.clusterIPs + record.outerAddresses).contains(address)
    }
    // Several Services may share an external address.
    if let service = owners.first(where: { port(of: $0, \.number) != nil }) ?? owners.first {
      return try way(
        from: client, to: service, at: address, port: try wantedPort(of: service).number)
    }
    if host.pod == nil, let node = host.node, let number = ends.port,
      let service = scene[.service].first(where: { port(of: $0, \.nodePort) != nil })
    {
      return try way(from: client, to: service, at: address, port: number, entry: node)
    }
    guard !scene.serviceRanges.contains(where: { $0.contains(address) }) else {
      throw Halt(.service, "no Service has the address \(address)")
    }
    return try way(from: client, to: host)
  }

  /// A client outside takes an external address, or else the node port of the first node.
  mutating func way(from client: Party, to service: StoredObject) throws(Halt) -> Way {
    let record = ServiceRecord(service.json)
    guard !record.clusterIPs.isEmpty else {
      throw Halt(
        .service,
        "\(service.title) has no cluster IP; use its DNS name, as in \(service.meta.name):PORT")
    }
    guard let clusterIP = record.clusterIPs.first(of: family) else {
      throw Halt(.service, "\(service.title) has no \(family) address; check its ipFamilyPolicy")
    }
    let port = try wantedPort(of: service)
    if client.node == nil, let address = record.outerAddresses.first(of: family) {
      return try way(from: client, to: service, at: address, port: port.number)
    }
    if client.node == nil, let number = port.nodePort, let node = scene[.node].first?.meta.name,
      let address = scene.address(ofNode: node, family)
    {
      return try way(from: client, to: service, at: address, port: number, entry: node)
    }
    return try way(from: client, to: service, at: clusterIP, port: port.number)
  }

  private mutating func way(
    from client: Party, to service: StoredObject, at address: IPAddress, port: UInt16,
    entry: String? = nil
  ) throws(Halt) -> Way {
    try checkSource(client, of: service, at: address)
    let frontend = Frontend(IPEndpoint(address, port: port), ends.transport)
    if let server = client.node.flatMap({ scene.nameServer(on: $0, family) }),
      server.address == address
    {
      return Way(client: client, dialled: frontend.endpoint, servers: [(server, port)])
    }
    let rows = scene[.node].map(\.meta.name).lazy.compactMap { [scene] node in
      scene.row(frontend, of: service, on: node).map { (node: node, row: $0) }
    }
    // A cloud's load balancer sends its clients to a node that has endpoints.
    let serving = rows.first { $0.row.serves(client) } ?? rows.first
    let chosen = entry ?? client.node ?? scene.announcers[address]
    let node = chosen ?? serving?.node ?? ""
    guard let row = scene.row(frontend, of: service, on: node) else {
      throw Halt(
        .service, "the Service proxy has no forwarding rule for \(frontend) of \(service.title)")
    }
    guard row.serves(client) else {
      let field = row.kind == .clusterIP ? "internalTrafficPolicy" : "externalTrafficPolicy"
      guard service.json["spec"]?[field] == "Local", hasEndpoints(service) else {
        throw Halt(
          .service, "\(service.title) has no ready endpoint for \(frontend)", about: service)
      }
      throw Halt(.service, "\(service.title) has \(field): Local, but no endpoint on \(node)")
    }
    let shown = row.backends.prefix(Self.probedMax).map(\.description).joined(separator: ", ")
    let more =
      row.backends.count > Self.probedMax ? " and \(row.backends.count - Self.probedMax) more" : ""
    pass(.service, "\(frontend) is \(service.title), which \(node) forwards to \(shown)\(more)")
    return Way(
      client: client, dialled: frontend.endpoint,
      servers: row.backends.map { (scene.party(at: $0.address), $0.port) }, entry: (node, row))
  }

  private func hasEndpoints(_ service: StoredObject) -> Bool {
    scene.slices(of: service).contains { !EndpointsRecord($0.json).endpoints.isEmpty }
  }

  private func checkSource(_ client: Party, of service: StoredObject, at address: IPAddress)
    throws(Halt)
  {
    let record = ServiceRecord(service.json)
    if client.node == nil, record.clusterIPs.contains(address) {
      let isBalancer = service.json["spec"]?["type"] == "LoadBalancer"
      throw Halt(
        .service,
        "the cluster IP of \(service.title) is reachable only from pods and nodes"
          + (isBalancer ? "" : "; change its type to NodePort or LoadBalancer"),
        about: isBalancer ? service : nil)
    }
    guard record.restrictedAddresses.contains(address),
      !record.sourceRanges.contains(where: { $0.contains(client.address) })
    else { return }
    throw Halt(
      .service, "\(client.address) is not in the loadBalancerSourceRanges of \(service.title)")
  }

  // MARK: - Ports

  /// Returns the Service's port that the user has named, or without a name the first one.
  private func port(of service: StoredObject, _ number: (NamedPort) -> UInt16?) -> NamedPort? {
    ServiceRecord(service.json).ports.first {
      $0.transport == ends.transport && (ends.port == nil || number($0) == ends.port)
    }
  }

  private func wantedPort(of service: StoredObject) throws(Halt) -> NamedPort {
    if let port = port(of: service, \.number) { return port }
    let ports = ServiceRecord(service.json).ports.map { "\($0.number)/\($0.transport)" }
    throw Halt(
      .service,
      "\(service.title) has no \(ends.transport) port\(ends.port.map { " \($0)" } ?? ""), only "
        + ports.joined(separator: ", "))
  }
}

extension ServiceRecord {
  fileprivate var outerAddresses: [IPAddress] { restrictedAddresses + externalAddresses }
}

extension VirtualService {
  /// Under a local policy, a node without endpoints of its own serves only pods and itself.
  fileprivate func serves(_ client: Party) -> Bool {
    guard !backends.isEmpty else { return false }
    return client.node != nil || sourceRanges?.contains { $0.contains(client.address) } != false
  }
}
