import Base
import KVStore
import Raft

/// Numbers the frames in which this member forwards writes to the leader, and detects duplicates
/// among the forwarded frames that it receives.
struct ForwardedWriteTracker {
  private let incarnation: UInt64
  private var lastNumber: UInt64 = 0
  private var lastAccepted: [NodeID: (life: UInt64, number: UInt64)] = [:]

  /// `incarnation` is a random number that differs at each start.
  init(incarnation: UInt64) {
    self.incarnation = incarnation
  }

  mutating func makeForwardFrame(_ commands: [KVCommand], in term: Term) -> PeerFrame {
    lastNumber += 1
    return .forward(incarnation: incarnation, number: lastNumber, term: term, commands: commands)
  }

  /// Returns false if the frame is a duplicate, whose writes must not be proposed again.
  mutating func recordIfNew(_ peer: NodeID, incarnation: UInt64, number: UInt64) -> Bool {
    if let last = lastAccepted[peer], last.life == incarnation, number <= last.number {
      return false
    }
    lastAccepted[peer] = (incarnation, number)
    return true
  }
}
