public import Base

/// Deliberate bugs in a store member that the simulator must detect.
public enum StorePlantedBug: String, PlantableBug {
  /// A restarted member serves requests before it has recovered its previous state.
  case servesBeforeCatchUp = "answers-behind"
  /// A new member serves its empty state if it finds no leader.
  case newMemberServes = "new-member-serves"
  /// Every slow commit extends all leases.
  case leasesNeverExpire = "leases-never-expire"
  /// Recovery treats the log's tail as durable, although its sync may have failed.
  case trustedTail = "trusted-tail"
  /// A batch of the log is written but not synced.
  case logUnsynced = "log-unsynced"
  /// The directory entry of a new log segment is not synced.
  case logNameUnsynced = "log-name-unsynced"
  /// Log segments are released although the checkpoint does not cover them.
  case logReleasedEarly = "log-released-early"
  /// A checkpoint's segments are written but not synced.
  case segmentUnsynced = "segment-unsynced"
  /// A read is served before the entries that it must see are applied.
  case readBeforeApplied = "read-before-applied"
  /// Pending writes are sent to a new leader, although the old one may have replicated them.
  case writeProposedAgain = "write-proposed-again"
  /// A waiter gets a lock when its predecessor leaves, although an older contender holds it.
  case lockGrantedEarly = "lock-granted-early"
}
