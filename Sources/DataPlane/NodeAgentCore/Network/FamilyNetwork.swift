public import Base

/// The addresses that a node has for one family.
public struct FamilyNetwork: Hashable, Sendable {
  /// The addresses of this node's pods.
  public var podRange: IPRange
  /// The addresses of all nodes' pods.
  public var clusterRange: IPRange
  public var serviceRange: IPRange
  /// The address at which other nodes reach this one.
  public var nodeAddress: IPAddress?

  public init(
    podRange: IPRange, clusterRange: IPRange, serviceRange: IPRange, nodeAddress: IPAddress? = nil
  ) {
    self.podRange = podRange
    self.clusterRange = clusterRange
    self.serviceRange = serviceRange
    self.nodeAddress = nodeAddress
  }

  public var family: IPFamily { podRange.family }
}
