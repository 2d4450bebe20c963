/// The IP addresses of a pod and its node. Each list has at most one address of each family.
public struct PodAddresses: Equatable, Sendable {
  /// The node's addresses; empty if it has none to report.
  public var host: [String]
  /// The addresses that the network assigned to the pod; empty if it uses the host network.
  public var assigned: [String]

  public init(host: [String] = [], assigned: [String] = []) {
    self.host = host
    self.assigned = assigned
  }

  /// The pod's effective addresses: its own, or else the node's.
  public var pod: [String] { assigned.isEmpty ? host : assigned }
}
