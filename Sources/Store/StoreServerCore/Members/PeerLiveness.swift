import Base
import Raft

/// Which peers a leader hears from.
struct PeerLiveness {
  /// Raft forgets this at each check of its quorum. Looked up only.
  private var lastActive: [NodeID: Instant] = [:]
  /// Their connections broke, and nothing has come from them since.
  private var disconnectedPeers: [NodeID] = []

  mutating func update(_ progress: [PeerProgress], at now: Instant) {
    for peer in progress where peer.isActive { lastActive[peer.id] = now }
  }

  mutating func disconnected(_ peer: NodeID) {
    if !disconnectedPeers.contains(peer) { disconnectedPeers.append(peer) }
  }

  mutating func received(from peer: NodeID) {
    if !disconnectedPeers.isEmpty { disconnectedPeers.removeAll { $0 == peer } }
  }

  func isAlive(_ peer: PeerProgress, since: Instant) -> Bool {
    !disconnectedPeers.contains(peer.id)
      && (peer.isActive || lastActive[peer.id].map { $0 >= since } ?? false)
  }
}
