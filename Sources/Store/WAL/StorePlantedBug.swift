public import Base

/// Bugs in a store member that the simulator must find.
public enum StorePlantedBug: String, PlantableBug {
  /// A member answers behind a start before it has all that it had.
  case servesBeforeCatchUp = "answers-behind"
  /// A new member serves its empty state if it finds no leader.
  case newMemberServes = "new-member-serves"
  /// Every slow commit extends all leases.
  case leasesNeverExpire = "leases-never-expire"
  /// What a start reads of the log counts as durable, though its sync may have failed.
  case trustedTail = "trusted-tail"
  /// A batch of the log is written, and not synced.
  case logUnsynced = "log-unsynced"
  /// The name of a new segment of the log is not synced.
  case logNameUnsynced = "log-name-unsynced"
  /// Segments of the log go although the checkpoint does not cover them.
  case logReleasedEarly = "log-released-early"
  /// A checkpoint's segments are written, and not synced.
  case segmentUnsynced = "segment-unsynced"
  /// A read is answered before the entries that it has to see are applied.
  case readBeforeApplied = "read-before-applied"
  /// Writes without an answer go to a new leader, although the old one may have replicated them.
  case writeProposedAgain = "write-proposed-again"
  /// A waiter gets a lock when its predecessor leaves, although an older contender holds it.
  case lockGrantedEarly = "lock-granted-early"
}
