import Base
import EtcdAPI
import KVStore
import Raft

/// Keeps a member that lost its whole data directory from voting under its old name.
///
/// A member with an empty log asks each peer whether it knows it, and hears Raft's messages from a
/// peer only behind its answer. What a member publishes of itself, once its log is durable, says
/// that it took part before: then this empty log is not its first.
struct BootstrapCheck {
  /// The log was empty at the start and still is.
  var hasEmptyLog: Bool
  /// Peers that do not know this member. Looked up only.
  var clearedBy: Set<NodeID> = []
}

extension StoreMember {
  /// Whether Raft may hear a peer's messages.
  func acceptsRaftMessages(from peer: NodeID) -> Bool {
    !bootstrapCheck.hasEmptyLog || bootstrapCheck.clearedBy.contains(peer)
  }

  mutating func sendBootstrapCheck(to peer: NodeID) {
    send(PeerFrame.bootstrapCheck, to: peer)
  }

  /// Asks the peers that have not answered.
  mutating func tickBootstrapCheck() {
    guard bootstrapCheck.hasEmptyLog else { return }
    if raft.durableIndex > .zero {
      bootstrapCheck.hasEmptyLog = false
      return
    }
    for peer in membership.memberList.members.map({ NodeID($0.id) })
    where peer != configuration.id && !bootstrapCheck.clearedBy.contains(peer) {
      sendBootstrapCheck(to: peer)
    }
  }

  mutating func respondToBootstrapCheck(from peer: NodeID) {
    let isKnown = keySpace.memberAttributes.contains { $0.member == peer }
    send(PeerFrame.bootstrapCheckResponse(isKnown: isKnown), to: peer)
  }

  mutating func handleBootstrapCheckResponse(from peer: NodeID, isKnown: Bool) {
    guard bootstrapCheck.hasEmptyLog, membership.memberList[peer] != nil else { return }
    if isKnown {
      stop(.alreadyBootstrapped)
    } else {
      bootstrapCheck.clearedBy.insert(peer)
    }
  }
}
