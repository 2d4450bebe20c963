import NodeNetworkCore
import Base
import Objects

/// Probes the nodes to check that their kernels match the API objects.
extension NetworkTrace {
  mutating func probeServiceRule(of path: ConnectionPath) throws(TraceInterruption) {
    guard let (node, row) = path.entry else { return }
    let frontend = Frontend(path.destination, request.transport)
    let response = try probe(.rule(frontend, Array(row.backends.prefix(Self.probedMax))), on: node)
    if let failure = response.failure {
      throw TraceInterruption(.rule, "cannot read the Service rules on \(node): \(failure)")
    }
    guard response.values.isEmpty else {
      throw TraceInterruption(
        .rule,
        "the Service rules on \(node) do not forward \(frontend) to "
          + "\(response.values.joined(separator: ", ")); check the node's proxy with 'keelson "
          + "status'")
    }
    recordPassedCheck(.rule, "the Service rules on \(node) include these endpoints")
  }

  mutating func probeRoutes(of path: ConnectionPath) throws(TraceInterruption) {
    let client = path.client
    if client.pod != nil { try probeRoute(from: client, to: path.destination.address) }
    for (server, _) in path.servers.prefix(Self.probedMax) {
      var nodes: [String] = []
      for case let node? in [client.node, path.entry?.node, server.node] where !nodes.contains(node)
      {
        nodes.append(node)
      }
      for node in nodes {
        let isEnd = [client, server].contains { $0.pod == nil && $0.node == node }
        if !isEnd, let failure = try probe(.forwarding(family), on: node).failure {
          throw TraceInterruption(.route, "\(node) does not forward packets: \(failure)")
        }
        let nodePeer = NetworkPeer(title: node, address: client.address, node: node)
        // Do not check the route to an external client, because replies to it use a default route,
        // which an isolated network may lack.
        for peer in [server] + (client.node == nil ? [] : [client]) {
          try probeRoute(from: nodePeer, to: peer.address, of: peer.title)
        }
      }
      if server.pod != nil { try probeRoute(from: server, to: client.address, of: client.title) }
    }
    recordPassedCheck(.route, "routes exist in both directions")
  }

  func probeRoute(from peer: NetworkPeer, to address: IPAddress, of owner: String? = nil)
    throws(TraceInterruption)
  {
    guard let node = peer.node,
      let failure = try probe(.route(address), on: node, in: peer.pod).failure
    else { return }
    let ownerSuffix = owner.flatMap { $0 == "\(address)" ? nil : " (\($0))" } ?? ""
    throw TraceInterruption(
      .route, "\(peer.title) has no route to \(address)\(ownerSuffix): \(failure)")
  }

  mutating func probeListeningPorts(of path: ConnectionPath) throws(TraceInterruption) {
    var count = 0
    for (server, port) in path.servers.prefix(Self.probedMax) where request.transport != .sctp {
      guard let node = server.node else { continue }
      // A port on a node may be forwarded by a rule and have no listening process. Skip this check
      // for host ports, and if test packets will show whether the port works.
      if server.pod == nil, path.client.node != nil || snapshot.isHostPort(port, on: node) {
        continue
      }
      let response = try probe(.listeners(request.transport), on: node, in: server.pod)
      if let failure = response.failure {
        throw TraceInterruption(.process, "cannot list the sockets of \(server.title): \(failure)")
      }
      let all = response.values.compactMap(IPEndpoint.init(text:))
      let listeners = all.filter { $0.port == port }
      count += 1
      // By default, a socket bound to :: also accepts IPv4.
      let any = IPAddress(family, bits: 0)
      let acceptable = [server.address, any, IPAddress(.v6, bits: 0)]
      guard !listeners.contains(where: { acceptable.contains($0.address) }) else { continue }
      if let bound = listeners.first {
        let wildcard = IPEndpoint(any, port: port)
        throw TraceInterruption(
          .process,
          "\(server.title) listens only on \(bound); configure it to listen on \(wildcard)")
      }
      let others = Set(all.map(\.port)).sorted().map(String.init).joined(separator: ", ")
      throw TraceInterruption(
        .process,
        "nothing in \(server.title) listens on \(request.transport) port \(port)"
          + (others.isEmpty ? "" : ", only on \(others)")
          + (others.isEmpty || path.entry == nil ? "" : "; correct the Service's targetPort"))
    }
    if count > 0 {
      recordPassedCheck(
        .process, "\(count == 1 ? "a process is" : "processes are") listening on the target port")
    }
  }

  /// Sends test packets. Only TCP confirms that a packet arrived, and no agent can send as an
  /// external client.
  mutating func sendTestPackets(on path: ConnectionPath) throws(TraceInterruption) {
    guard request.transport == .tcp, let node = path.client.node else {
      let reason =
        request.transport == .tcp ? "from outside the cluster" : "over \(request.transport)"
      return recordPassedCheck(
        .packets, "this check cannot send test packets \(reason), so it cannot detect a firewall")
    }
    // Connect to each endpoint directly first, to distinguish a network problem from a broken
    // Service rule.
    let isDirect = path.entry == nil || path.entry?.row.kind == .clusterIP
    for (server, port) in path.servers.prefix(Self.probedMax) where isDirect {
      let endpoint = IPEndpoint(server.address, port: port)
      guard let failure = try probe(.connect(endpoint), on: node, in: path.client.pod).failure
      else { continue }
      let nodes = Set([node, server.node ?? node]).sorted().joined(separator: " and ")
      throw TraceInterruption(
        .packets,
        "the connection to \(endpoint) failed: \(failure); check for a firewall with "
          + "'nft list ruleset' on \(nodes), and in the network")
    }
    if let entry = path.entry?.node,
      let failure = try probe(.connect(path.destination), on: node, in: path.client.pod).failure
    {
      throw TraceInterruption(
        .rule,
        "the connection to \(path.destination) failed: \(failure); on \(entry), a forwarding rule "
          + "is missing or a firewall rule blocks the connection; run 'nft list ruleset' on that "
          + "node")
    }
    recordPassedCheck(.packets, "connected to \(path.destination)")
  }
}
