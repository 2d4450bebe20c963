import Base
import Raft

extension StoreMember {
  mutating func detectStalls() {
    let before = stalls.stall
    let needsEntry = stalls.tick(
      StallDetector.MemberStatus(
        diskRequest: output.oldestSubmission, commitIndex: raft.commitIndex,
        lastIndex: raft.lastIndex, hasLeader: raft.leader != nil, isLeader: raft.role == .leader))
    if needsEntry { _ = proposeBatch([]) }
    if stalls.stall != before {
      output.report(.stallChanged(stalls.stall))
    } else if stalls.stall == .ownDisk, raft.role == .leader {
      // Transfer leadership one tick after new requests are first rejected, so that pending writes
      // still get a response.
      transferLeadership()
    }
  }
}
