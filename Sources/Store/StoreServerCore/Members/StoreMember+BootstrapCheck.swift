import Base
import EtcdAPI
import KVStore
import Raft

/// Prevents a member that lost its entire data directory from voting with its old ID.
///
/// A member with an empty log queries each peer, and ignores that peer's Raft messages until it
/// responds. A member publishes its attributes once its log is durable, so a peer that has them
/// proves that the member participated before and has lost its log.
struct BootstrapCheck {
  /// Whether the log was empty at startup and still is.
  var hasEmptyLog: Bool
  /// The peers that have confirmed that this member is new. Never iterated.
  var clearedBy: Set<NodeID> = []
}

extension StoreMember {
  /// Whether a peer's Raft messages may be processed.
  func acceptsRaftMessages(from peer: NodeID) -> Bool {
    !bootstrapCheck.hasEmptyLog || bootstrapCheck.clearedBy.contains(peer)
  }

  mutating func sendBootstrapCheck(to peer: NodeID) {
    output.send(.bootstrapCheck, to: peer)
  }

  /// Queries the peers that have not responded yet.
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
    output.send(.bootstrapCheckResponse(isKnown: isKnown), to: peer)
  }

  mutating func handleBootstrapCheckResponse(from peer: NodeID, isKnown: Bool) {
    guard bootstrapCheck.hasEmptyLog, membership.memberList[peer] != nil else { return }
    if isKnown {
      output.stop(.alreadyBootstrapped)
    } else {
      bootstrapCheck.clearedBy.insert(peer)
    }
  }
}
