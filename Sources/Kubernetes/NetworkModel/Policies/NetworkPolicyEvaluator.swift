public import Base

/// Determines whether network policies allow a connection, and which policies are responsible.
///
/// It implements the semantics that Kubernetes documents, independently of the nftables rules.
public struct NetworkPolicyEvaluator: Sendable {
  private let policies: [NetworkPolicy]
  private let namespaces: [String: [String: String]]

  public struct ConnectionEnd: Sendable {
    let address: IPAddress
    let pod: PolicyPod?

    public init(_ address: IPAddress, of pod: PolicyPod? = nil) {
      self.address = address
      self.pod = pod
    }
  }

  public enum Decision: Equatable, Sendable {
    /// No policy isolates the pod in this direction, or it connects to itself.
    case open
    case allowed(by: String)
    /// These policies of the pod's namespace isolate it, and none of them allows the connection.
    case denied(by: [String])
  }

  public init(_ policies: [NetworkPolicy], namespaces: [String: [String: String]]) {
    self.policies = policies.sorted { $0.name < $1.name }
    self.namespaces = namespaces
  }

  /// Evaluates a connection as egress from its client, or as ingress to its server.
  public func evaluate(
    _ direction: NetworkPolicy.Direction, from client: ConnectionEnd, to server: ConnectionEnd,
    _ transport: IPProtocol, port: UInt16
  ) -> Decision {
    let (subject, other) = direction == .egress ? (client, server) : (server, client)
    guard let pod = subject.pod, client.address != server.address else { return .open }
    let isolating = policies.filter { $0.selects(pod) && $0.rules(direction) != nil }
    func allows(_ rule: NetworkPolicy.Rule) -> Bool {
      rule.peers?.contains { matches($0, other) } != false
        && rule.ports?.contains { Self.matches($0, server, transport, port) } != false
    }
    if let policy = isolating.first(where: { $0.rules(direction)?.contains(where: allows) == true })
    {
      return .allowed(by: policy.name)
    }
    return isolating.isEmpty ? .open : .denied(by: isolating.map(\.name))
  }

  private func matches(_ peer: NetworkPolicy.Peer, _ end: ConnectionEnd) -> Bool {
    switch peer {
    case .pods(let group):
      end.pod.map { group.contains($0, namespaceLabels: namespaces[$0.namespace]) } ?? false
    case .block(let range, let except):
      range.contains(end.address) && !except.contains { $0.contains(end.address) }
    }
  }

  private static func matches(
    _ port: NetworkPolicy.Port, _ server: ConnectionEnd, _ transport: IPProtocol, _ number: UInt16
  ) -> Bool {
    switch port {
    case .numbered(let ruleTransport, let numbers):
      ruleTransport == transport && numbers.contains(number)
    case .named(let ruleTransport, let name):
      ruleTransport == transport
        && server.pod?.ports.contains {
          $0.name == name && $0.transport == ruleTransport && $0.number == number
        } == true
    }
  }
}
