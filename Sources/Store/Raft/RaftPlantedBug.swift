public import Base

/// Bugs in Raft that the simulator must find.
public enum RaftPlantedBug: String, PlantableBug {
  /// A vote is given without a look at the candidate's log (Raft §5.4.1).
  case staleLogElected = "stale-log-elected"
  /// A candidate leads without a majority (§5.2).
  case electedAlone = "elected-alone"
  /// A leader commits what only its own disk has (§5.3).
  case committedAlone = "committed-alone"
  /// A follower accepts entries before they are durable (figure 2).
  case acceptedBeforeDurable = "accepted-before-durable"
  /// The term and the vote are not stored (figure 2).
  case termForgotten = "term-forgotten"
  /// A follower does not compare the term of the entry before an append (§5.3).
  case previousTermUnchecked = "previous-term-unchecked"
  /// A follower keeps entries that conflict with the leader's (§5.3).
  case conflictKept = "conflict-kept"
  /// A leader answers reads without asking whether it still leads (thesis §6.4).
  case readWithoutQuorum = "read-without-quorum"
  /// A new leader answers reads before it knows what is committed (thesis §6.4).
  case readBeforeFirstCommit = "read-before-settled"
  /// A follower answers reads by its own commit index (thesis §6.4).
  case readAtFollower = "read-at-follower"
}
