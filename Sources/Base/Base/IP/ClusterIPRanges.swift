/// The three networks of a cluster: its pods, its Services and its nodes.
public struct ClusterIPRanges: Hashable, Sendable {
  private let pods: IPRange
  private let services: IPRange
  private let nodes: IPRange?

  public init(pods: IPRange, services: IPRange, nodes: IPRange?) {
    self.pods = pods
    self.services = services
    self.nodes = nodes
  }

  /// Returns a message if two of the ranges overlap, or if one overlaps a network of the host.
  /// Otherwise returns nil.
  public func overlapError(hostNetworks: [IPRange]) -> String? {
    var own = [(name: "the pod range", range: pods), (name: "the service range", range: services)]
    if let nodes { own.append(("the node range", nodes)) }
    let all = own + hostNetworks.map { (name: "the host's network", range: $0) }
    for (index, one) in own.enumerated() {
      if let other = all[(index + 1)...].first(where: { $0.range.overlaps(one.range) }) {
        return "\(one.name) \(one.range) overlaps \(other.name) \(other.range)"
      }
    }
    return nil
  }
}
