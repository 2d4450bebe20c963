import Base
import Raft

/// Which peers a leader hears from.
struct PeerLiveness {
  /// Raft forgets this at each check of its quorum. Looked up only.
  private var heard: [NodeID: Instant] = [:]
  /// Their connections broke, and nothing has come from them since.
  private var lost: [NodeID] = []

  mutating func note(_ progress: [PeerProgress], at now: Instant) {
    for peer in progress where peer.isActive { heard[peer.id] = now }
  }

  mutating func disconnected(_ peer: NodeID) {
    if !lost.contains(peer) { lost.append(peer) }
  }

  mutating func received(from peer: NodeID) {
    if !lost.isEmpty { lost.removeAll { $0 == peer } }
  }

  func isAlive(_ peer: PeerProgress, since: Instant) -> Bool {
    !lost.contains(peer.id) && (peer.isActive || heard[peer.id].map { $0 >= since } ?? false)
  }
}
