import Base

/// Linearizable reads that a leader has yet to confirm (thesis §6.4).
///
/// Each read joins a round that starts after it arrived. A round is confirmed when a quorum has
/// responded to a heartbeat with its number or a later one. Clocks are not used, because a paused
/// leader cannot tell from its clock whether it is still the leader.
struct ReadIndexRounds {
  /// A pending read: from this node's client, or forwarded by a follower.
  enum ReadRequester: Hashable {
    case local(ReadContext)
    case remote(NodeID, ReadContext)
  }

  struct Round {
    let number: UInt64
    let index: LogIndex
    let reads: [ReadRequester]
  }

  /// The maximum number of unconfirmed rounds. Further reads wait and share the next round.
  static let roundsMax = 4
  /// The maximum number of reads that wait for a round. Further reads are rejected.
  static let waitingMax = 65_536

  /// The number of the latest round in this term: 1, 2, 3, ..., or zero before the first.
  private(set) var newest: UInt64 = 0
  private var unconfirmed = Deque<Round>()
  private(set) var waiting: [ReadRequester] = []

  /// Adds a read to the next round. Returns false if too many reads are waiting.
  mutating func add(_ read: ReadRequester) -> Bool {
    guard waiting.count < ReadIndexRounds.waitingMax else { return false }
    waiting.append(read)
    return true
  }

  /// Starts a round for all waiting reads. Returns false if there are none, or too many rounds are
  /// unconfirmed.
  mutating func startRound(at commit: LogIndex) -> Bool {
    guard !waiting.isEmpty, unconfirmed.count < ReadIndexRounds.roundsMax else { return false }
    newest += 1
    unconfirmed.append(Round(number: newest, index: commit, reads: waiting))
    waiting = []
    return true
  }

  var oldest: UInt64? { unconfirmed.first?.number }

  mutating func popOldest() -> Round? { unconfirmed.popFirst() }

  /// Removes and returns all pending reads, in order of arrival.
  mutating func removeAll() -> [ReadRequester] {
    var reads: [ReadRequester] = []
    while let round = unconfirmed.popFirst() { reads += round.reads }
    reads += waiting
    waiting = []
    return reads
  }
}
