public import Base

/// The addresses of one family that a node's rules are built around. Only `addedRanges`
/// changes while a proxy runs.
public struct NodeNetwork: Equatable, Sendable {
  /// The address at which other nodes reach this one.
  public var nodeAddress: IPAddress
  /// The addresses of all nodes' pods.
  public var clusterRange: IPRange
  public var serviceRange: IPRange
  /// The ranges of additional ServiceCIDRs.
  public private(set) var addedRanges: [IPRange] = []

  public init(nodeAddress: IPAddress, clusterRange: IPRange, serviceRange: IPRange) {
    self.nodeAddress = nodeAddress
    self.clusterRange = clusterRange
    self.serviceRange = serviceRange
  }

  public var family: IPFamily { nodeAddress.family }

  var serviceRanges: [IPRange] { [serviceRange] + addedRanges }

  func isServiceAddress(_ address: IPAddress) -> Bool {
    serviceRange.contains(address) || addedRanges.contains { $0.contains(address) }
  }

  /// Returns the network with those of the ranges that belong to it. A range that overlaps the pods
  /// or this node would cut them off, and is left out.
  public func adding(_ ranges: [IPRange]) -> NodeNetwork {
    var network = self
    network.addedRanges = Set(ranges).sorted().filter {
      $0.family == family && !serviceRange.contains($0) && !$0.overlaps(clusterRange)
        && !$0.contains(nodeAddress)
    }
    return network
  }

  /// The tenth service address. The node's own name server listens there, on port 53.
  public var nameServer: IPAddress { serviceRange.first.advanced(by: 10) }
}
