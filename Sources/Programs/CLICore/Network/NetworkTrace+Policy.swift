import NodeNetworkCore
import Base
import NetworkModel

/// Checks a connection against the network policies of both its ends.
extension NetworkTrace {
  mutating func checkPolicies(on path: ConnectionPath) throws(TraceInterruption) {
    var messages: Set<String?> = []
    for (server, port) in path.servers {
      var (egressTarget, ingressSource) = ((party: server, port: port), path.client)
      if let (node, row) = path.entry, row.kind != .clusterIP,
        let address = snapshot.address(ofNode: node, family)
      {
        // Each node sees the connection's addresses as they are at that node: before or after
        // another node's NAT.
        if node != path.client.node {
          egressTarget = (snapshot.peer(at: path.destination.address), path.destination.port)
        }
        if node != server.node { ingressSource = snapshot.peer(at: address) }
      }
      messages.insert(
        try checkPolicy(
          .egress, from: path.client, to: egressTarget.party, request.transport, egressTarget.port))
      // Traffic from a pod's own node is always allowed.
      guard ingressSource.pod != nil || ingressSource.node != server.node else { continue }
      messages.insert(
        try checkPolicy(.ingress, from: ingressSource, to: server, request.transport, port))
    }
    let text = messages.compactMap(\.self).sorted().joined(separator: "; ")
    recordPassedCheck(.policy, text.isEmpty ? "no network policy applies" : text)
  }

  /// Throws if policies deny the connection. Otherwise, returns the reason that it is allowed, if
  /// any policy applies.
  func checkPolicy(
    _ direction: NetworkPolicy.Direction, from client: NetworkPeer, to server: NetworkPeer,
    _ transport: IPProtocol, _ port: UInt16
  ) throws(TraceInterruption) -> String? {
    let (subject, other) =
      direction == .egress ? (client, "to \(server.title)") : (server, "from \(client.title)")
    guard subject.pod != nil, let node = subject.node else { return nil }
    switch snapshot.policyEvaluator.evaluate(
      direction, from: client.connectionEnd, to: server.connectionEnd, transport, port: port)
    {
    case .open: return nil
    case .allowed(let name): return "\(name) allows the \(direction.rawValue)"
    case .denied(let policies):
      let names = policies.joined(separator: ", ")
      guard try probe(.enforcement, on: node).failure == nil else {
        return "\(names) would deny the connection, but \(node) does not enforce network policies"
      }
      throw TraceInterruption(
        .policy,
        "\(subject.title) is isolated by \(names), and no \(direction.rawValue) rule allows "
          + "\(transport) port \(port) \(other)")
    }
  }
}
