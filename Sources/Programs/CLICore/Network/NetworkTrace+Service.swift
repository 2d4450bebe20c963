import NodeNetworkCore
import Base
import JSON
import NetworkModel
import Objects

/// Finds the Service for an address, and the endpoints to which it should forward.
extension NetworkTrace {
  mutating func connectionPath(from client: NetworkPeer, to address: IPAddress)
    throws(TraceInterruption)
    -> ConnectionPath
  {
    let host = snapshot.peer(at: address)
    let owners = snapshot[.service].filter {
      let record = ServiceRecord($0.json)
      return (record.clusterIPs + record.allExternalAddresses).contains(address)
    }
    // Several Services may share an external address.
    if let service = owners.first(where: { port(of: $0, \.number) != nil }) ?? owners.first {
      return try connectionPath(
        from: client, to: service, at: address, port: try requestedPort(of: service).number)
    }
    if host.pod == nil, let node = host.node, let number = request.port,
      let service = snapshot[.service].first(where: { port(of: $0, \.nodePort) != nil })
    {
      return try connectionPath(from: client, to: service, at: address, port: number, entry: node)
    }
    guard !snapshot.serviceRanges.contains(where: { $0.contains(address) }) else {
      throw TraceInterruption(.service, "no Service has the address \(address)")
    }
    return try connectionPath(from: client, to: host)
  }

  /// Returns the path to a Service. A client outside the cluster uses the Service's external
  /// address, or else its node port on the first node.
  mutating func connectionPath(from client: NetworkPeer, to service: StoredObject)
    throws(TraceInterruption)
    -> ConnectionPath
  {
    let record = ServiceRecord(service.json)
    guard !record.clusterIPs.isEmpty else {
      throw TraceInterruption(
        .service,
        "\(service.title) has no cluster IP; use its DNS name, as in \(service.meta.name):PORT")
    }
    guard let clusterIP = record.clusterIPs.first(of: family) else {
      throw TraceInterruption(
        .service, "\(service.title) has no \(family) address; check its ipFamilyPolicy")
    }
    let port = try requestedPort(of: service)
    if client.node == nil, let address = record.allExternalAddresses.first(of: family) {
      return try connectionPath(from: client, to: service, at: address, port: port.number)
    }
    if client.node == nil, let number = port.nodePort, let node = snapshot[.node].first?.meta.name,
      let address = snapshot.address(ofNode: node, family)
    {
      return try connectionPath(from: client, to: service, at: address, port: number, entry: node)
    }
    return try connectionPath(from: client, to: service, at: clusterIP, port: port.number)
  }

  private mutating func connectionPath(
    from client: NetworkPeer, to service: StoredObject, at address: IPAddress, port: UInt16,
    entry: String? = nil
  ) throws(TraceInterruption) -> ConnectionPath {
    try checkClientIsAllowed(client, of: service, at: address)
    let frontend = Frontend(IPEndpoint(address, port: port), request.transport)
    if let server = client.node.flatMap({ snapshot.nameServer(on: $0, family) }),
      server.address == address
    {
      return ConnectionPath(
        client: client, destination: frontend.endpoint, servers: [(server, port)])
    }
    let rows = snapshot[.node].map(\.meta.name).lazy.compactMap { [snapshot] node in
      snapshot.expectedVirtualService(frontend, of: service, on: node).map { (node: node, row: $0) }
    }
    // Prefer a node that has endpoints, as a cloud load balancer would.
    let serving = rows.first { $0.row.serves(client) } ?? rows.first
    let selected = entry ?? client.node ?? snapshot.announcers[address]
    let node = selected ?? serving?.node ?? ""
    guard let row = snapshot.expectedVirtualService(frontend, of: service, on: node) else {
      throw TraceInterruption(
        .service, "the Service proxy has no forwarding rule for \(frontend) of \(service.title)")
    }
    guard row.serves(client) else {
      let field = row.kind == .clusterIP ? "internalTrafficPolicy" : "externalTrafficPolicy"
      guard service.json["spec"]?[field] == "Local", hasEndpoints(service) else {
        throw TraceInterruption(
          .service, "\(service.title) has no ready endpoint for \(frontend)", about: service)
      }
      throw TraceInterruption(
        .service, "\(service.title) has \(field): Local, but no endpoint on \(node)")
    }
    let shown = row.backends.prefix(Self.probedMax).map(\.description).joined(separator: ", ")
    let more =
      row.backends.count > Self.probedMax ? " and \(row.backends.count - Self.probedMax) more" : ""
    recordPassedCheck(
      .service, "\(frontend) is \(service.title), which \(node) forwards to \(shown)\(more)")
    return ConnectionPath(
      client: client, destination: frontend.endpoint,
      servers: row.backends.map { (snapshot.peer(at: $0.address), $0.port) }, entry: (node, row))
  }

  private func hasEndpoints(_ service: StoredObject) -> Bool {
    snapshot.slices(of: service).contains { !EndpointsRecord($0.json).endpoints.isEmpty }
  }

  private func checkClientIsAllowed(
    _ client: NetworkPeer, of service: StoredObject, at address: IPAddress
  ) throws(TraceInterruption) {
    let record = ServiceRecord(service.json)
    if client.node == nil, record.clusterIPs.contains(address) {
      let isBalancer = service.json["spec"]?["type"] == "LoadBalancer"
      throw TraceInterruption(
        .service,
        "the cluster IP of \(service.title) is reachable only from pods and nodes"
          + (isBalancer ? "" : "; change its type to NodePort or LoadBalancer"),
        about: isBalancer ? service : nil)
    }
    guard record.restrictedAddresses.contains(address),
      !record.sourceRanges.contains(where: { $0.contains(client.address) })
    else { return }
    throw TraceInterruption(
      .service, "\(client.address) is not in the loadBalancerSourceRanges of \(service.title)")
  }

  // MARK: - Ports

  /// Returns the Service's port that the user specified, or the first one by default.
  private func port(of service: StoredObject, _ number: (NamedPort) -> UInt16?) -> NamedPort? {
    ServiceRecord(service.json).ports.first {
      $0.transport == request.transport && (request.port == nil || number($0) == request.port)
    }
  }

  private func requestedPort(of service: StoredObject) throws(TraceInterruption) -> NamedPort {
    if let port = port(of: service, \.number) { return port }
    let ports = ServiceRecord(service.json).ports.map { "\($0.number)/\($0.transport)" }
    throw TraceInterruption(
      .service,
      "\(service.title) has no \(request.transport) port\(request.port.map { " \($0)" } ?? ""), only "
        + ports.joined(separator: ", "))
  }
}

extension ServiceRecord {
  fileprivate var allExternalAddresses: [IPAddress] { restrictedAddresses + externalAddresses }
}

extension VirtualService {
  /// With a Local policy, a node without local endpoints serves only pods and itself.
  fileprivate func serves(_ client: NetworkPeer) -> Bool {
    guard !backends.isEmpty else { return false }
    return client.node != nil || sourceRanges?.contains { $0.contains(client.address) } != false
  }
}
