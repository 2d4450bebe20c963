public import Base

/// A node's address ranges for one IP family.
public struct IPFamilyNetwork: Hashable, Sendable {
  public var podRange: IPRange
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
