public import Base

/// A node's address and the cluster's CIDRs for one IP family. Only `addedRanges` changes while a
/// proxy runs.
public struct NodeNetworkSettings: Equatable, Sendable {
  public var nodeAddress: IPAddress
  public var clusterRange: IPRange
  public var serviceRange: IPRange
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

  /// Returns the network with the given ranges of its family added. A range that overlaps the pod
  /// CIDR or this node's address is skipped, because it would make them unreachable.
  public func addingServiceRanges(_ ranges: [IPRange]) -> NodeNetworkSettings {
    var network = self
    network.addedRanges = Set(ranges).sorted().filter {
      $0.family == family && !serviceRange.contains($0) && !$0.overlaps(clusterRange)
        && !$0.contains(nodeAddress)
    }
    return network
  }

  /// The tenth address of the Service CIDR. The node's DNS server listens on its port 53.
  public var nameServer: IPAddress { serviceRange.first.advanced(by: 10) }
}
