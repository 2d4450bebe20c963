import Base
import NetworkModel

/// Another node, to whose pods this one routes.
public struct Peer: Equatable, Sendable {
  let name: String
  let address: IPAddress
  let podRange: IPRange
  /// A tunnel to the node ends at this address, whichever family it carries.
  let tunnelEndpoint: IPv4Address?
}

/// Decides which nodes get a route. A node that is set up wrongly loses its own route alone.
struct PeerSelection {
  private(set) var peers: [Peer] = []
  /// A sentence for each node that was left out.
  private(set) var problems: [String] = []
  private let network: NodeNetwork
  private var owners: [IPRange: Peer] = [:]
  /// For each range that contains an owned one, one of those owners.
  private var ownersWithin: [IPRange: Peer] = [:]

  /// Where ranges overlap, a node of this host wins, then one that `isRouted` already, and then the
  /// first by name. So a newcomer never takes the traffic of a node that works.
  init(
    among nodes: [String: NodeRecord], network: NodeNetwork, hostAddresses: Set<IPAddress>,
    isRouted: (Peer) -> Bool
  ) {
    self.network = network
    var (routed, new): ([Peer], [Peer]) = ([], [])
    for (name, node) in nodes.sorted(by: { $0.key < $1.key }) {
      guard let address = node.addresses.first(of: network.family),
        let range = node.podRanges.first(of: network.family), !address.isLoopback
      else {
        continue
      }
      let peer = Peer(
        name: name, address: address, podRange: range, tunnelEndpoint: node.addresses.first?.ipv4)
      if hostAddresses.contains(address) {
        // Its agent routes each of its pods in this very namespace.
        claimRange(of: peer)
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
        claimRange(of: peer)
        peers.append(peer)
      }
    }
  }

  private func rejectionReason(to peer: Peer) -> String? {
    let range = peer.podRange
    guard network.clusterRange.contains(range) else {
      return "its pod range \(range) is not within --cluster-cidr \(network.clusterRange)"
    }
    for reserved in [network.clusterRange, network.serviceRange]
    where reserved.contains(peer.address) {
      return "its address \(peer.address) is inside \(reserved); start its node agent with a "
        + "different --address"
    }
    // Nodes of one host may share a range, since they share its table of routes.
    let overlapping = [ownersWithin[range]] + range.enclosingRanges.map { owners[$0] }
    for case let other? in overlapping where other.address != peer.address {
      return "its pod range \(range) overlaps \(other.podRange) of node \(other.name); start "
        + "one of the two node agents with a different --pod-cidr"
    }
    return nil
  }

  private mutating func claimRange(of peer: Peer) {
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
