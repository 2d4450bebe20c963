public import Base

/// The addresses of one family that a node's rules are built around. They stay the same while a
/// proxy runs.
public struct NodeNetwork: Equatable, Sendable {
  /// The address at which other nodes reach this one.
  public var nodeAddress: IPAddress
  /// The addresses of all nodes' pods.
  public var clusterRange: IPRange
  public var serviceRange: IPRange

  public init(nodeAddress: IPAddress, clusterRange: IPRange, serviceRange: IPRange) {
    self.nodeAddress = nodeAddress
    self.clusterRange = clusterRange
    self.serviceRange = serviceRange
  }

  public var family: IPFamily { nodeAddress.family }

  /// The tenth service address. The node's own name server listens there, on port 53.
  public var nameServer: IPAddress { serviceRange.first.advanced(by: 10) }
}
