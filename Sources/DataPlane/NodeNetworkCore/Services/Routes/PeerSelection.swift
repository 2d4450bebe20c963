import Base
import NetworkModel

/// Another node, to whose pods this node has a route.
public struct PeerNode: Equatable, Sendable {
  let name: String
  let address: IPAddress
  let podRange: IPRange
  /// The address of the node's tunnel endpoint, for traffic of either family.
  let tunnelEndpoint: IPv4Address?
}

/// Selects the nodes that get a route. A misconfigured node loses only its own route.
struct PeerSelection {
  private(set) var peers: [PeerNode] = []
  /// One message for each node that was skipped.
  private(set) var problems: [String] = []
  private let network: NodeNetworkSettings
  private var owners: [IPRange: PeerNode] = [:]
  /// Maps each range that contains a node's pod range to one such node.
  private var ownersWithin: [IPRange: PeerNode] = [:]

  /// If ranges overlap, a node on this host wins, then one for which `isRouted` is true, and then
  /// the first by name. A new node therefore never takes over the traffic of a working node.
  init(
    among nodes: [String: NodeRecord], network: NodeNetworkSettings, hostAddresses: Set<IPAddress>,
    isRouted: (PeerNode) -> Bool
  ) {
    self.network = network
    var (routed, new): ([PeerNode], [PeerNode]) = ([], [])
    for (name, node) in nodes.sorted(by: { $0.key < $1.key }) {
      guard let address = node.addresses.first(of: network.family),
        let range = node.podRanges.first(of: network.family), !address.isLoopback
      else { continue }
      let peer = PeerNode(
        name: name, address: address, podRange: range, tunnelEndpoint: node.addresses.first?.ipv4)
      if hostAddresses.contains(address) {
        // A node on this host needs no route, because its agent adds one for each of its pods in
        // this same network namespace.
        reservePodRange(of: peer)
      } else if isRouted(peer) {
        routed.append(peer)
      } else {
        new.append(peer)
      }
    }
    for peer in routed + new {
      if let reason = rejectionReason(to: peer) {
        problems.append("no route to the pods of node \(peer.name): \(reason)")
      } else {
        reservePodRange(of: peer)
        peers.append(peer)
      }
    }
  }

  private func rejectionReason(to peer: PeerNode) -> String? {
    let range = peer.podRange
    guard network.clusterRange.contains(range) else {
      return "its pod range \(range) is not within --cluster-cidr \(network.clusterRange)"
    }
    for reserved in [network.clusterRange, network.serviceRange]
    where reserved.contains(peer.address) {
      return "its address \(peer.address) is inside \(reserved); start its node agent with a "
        + "different --address"
    }
    // Nodes on the same host may share a range, because they share its routing table.
    let overlapping = [ownersWithin[range]] + range.enclosingRanges.map { owners[$0] }
    for case let other? in overlapping where other.address != peer.address {
      return "its pod range \(range) overlaps \(other.podRange) of node \(other.name); start "
        + "one of the two node agents with a different --pod-cidr"
    }
    return nil
  }

  private mutating func reservePodRange(of peer: PeerNode) {
    owners[peer.podRange] = peer
    for range in peer.podRange.enclosingRanges { ownersWithin[range] = peer }
  }
}

extension IPRange {
  /// This range and all that contain it.
  fileprivate var enclosingRanges: [IPRange] {
    (0...prefixLength).map { IPRange(first, prefixLength: $0) }
  }
}
