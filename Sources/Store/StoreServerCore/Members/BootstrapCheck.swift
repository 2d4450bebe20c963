import Base
import EtcdAPI

/// Prevents a member that lost its entire data directory from voting with its old ID.
///
/// A member with an empty log queries each peer, and ignores that peer's Raft messages until it
/// responds. A member publishes its attributes once its log is durable, so a peer that has them
/// proves that the member participated before and has lost its log.
struct BootstrapCheck {
  /// Whether the log was empty at startup and still is.
  private(set) var hasEmptyLog: Bool
  /// The peers that have confirmed that this member is new. Never iterated.
  private var clearedBy: Set<NodeID> = []

  init(hasEmptyLog: Bool) { self.hasEmptyLog = hasEmptyLog }

  func acceptsRaftMessages(from peer: NodeID) -> Bool { !hasEmptyLog || clearedBy.contains(peer) }

  /// Ends the check. Later responses are ignored.
  mutating func stopChecking() { hasEmptyLog = false }

  /// Queries the peers of member `id` that have not responded yet.
  func queryPeers(_ members: [Member], except id: NodeID, into output: inout MemberStepOutput) {
    for member in members
    where member.id != id.value && !acceptsRaftMessages(from: NodeID(member.id)) {
      output.send(.bootstrapCheck, to: NodeID(member.id))
    }
  }

  mutating func receiveResponse(
    from peer: NodeID, isKnown: Bool, into output: inout MemberStepOutput
  ) {
    guard hasEmptyLog else { return }
    if isKnown { output.stop(.alreadyBootstrapped) } else { clearedBy.insert(peer) }
  }
}
