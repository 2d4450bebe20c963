/// Where a pod is reached. Each list has at most one address of each family.
public struct PodAddresses: Equatable, Sendable {
  /// The node's own addresses; empty where it has none to tell.
  public var host: [String]
  /// The addresses that the network gave the pod; empty where it shares its host's.
  public var assigned: [String]

  public init(host: [String] = [], assigned: [String] = []) {
    self.host = host
    self.assigned = assigned
  }

  /// The pod's addresses, be they its own or its host's.
  public var pod: [String] { assigned.isEmpty ? host : assigned }
}
