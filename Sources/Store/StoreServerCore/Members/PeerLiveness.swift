import Base
import Raft

/// Tracks which peers are responding to the leader.
struct PeerLiveness {
  /// When each peer was last active. It is tracked here because Raft resets its own activity flag
  /// at each quorum check. Never iterated.
  private var lastActive: [NodeID: Instant] = [:]
  /// The peers whose connections broke, and that have sent nothing since.
  private var disconnectedPeers: [NodeID] = []

  mutating func recordActivePeers(_ progress: [PeerProgress], at now: Instant) {
    for peer in progress where peer.isActive { lastActive[peer.id] = now }
  }

  mutating func recordDisconnect(_ peer: NodeID) {
    if !disconnectedPeers.contains(peer) { disconnectedPeers.append(peer) }
  }

  mutating func recordMessage(from peer: NodeID) {
    if !disconnectedPeers.isEmpty { disconnectedPeers.removeAll { $0 == peer } }
  }

  func isAlive(_ peer: PeerProgress, since: Instant) -> Bool {
    !disconnectedPeers.contains(peer.id)
      && (peer.isActive || lastActive[peer.id].map { $0 >= since } ?? false)
  }
}
