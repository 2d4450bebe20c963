public import Base

/// Deliberate Raft bugs that the simulator must detect.
public enum RaftPlantedBug: String, PlantableBug {
  /// A node votes without checking the candidate's log (Raft §5.4.1).
  case staleLogElected = "stale-log-elected"
  /// A candidate becomes leader without a majority (§5.2).
  case electedAlone = "elected-alone"
  /// A leader commits entries that are only on its own disk (§5.3).
  case committedAlone = "committed-alone"
  /// A follower accepts entries before they are durable (figure 2).
  case acceptedBeforeDurable = "accepted-before-durable"
  /// The term and the vote are not persisted (figure 2).
  case termForgotten = "term-forgotten"
  /// A follower does not compare the term of the entry before an append (§5.3).
  case previousTermUnchecked = "previous-term-unchecked"
  /// A follower keeps entries that conflict with the leader's (§5.3).
  case conflictKept = "conflict-kept"
  /// A leader serves reads without confirming its leadership (thesis §6.4).
  case readWithoutQuorum = "read-without-quorum"
  /// A new leader serves reads before it has committed an entry of its term (thesis §6.4).
  case readBeforeFirstCommit = "read-before-settled"
  /// A follower serves reads at its own commit index (thesis §6.4).
  case readAtFollower = "read-at-follower"
}
