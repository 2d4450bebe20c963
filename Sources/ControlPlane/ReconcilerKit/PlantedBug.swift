public import Base

/// Deliberate control plane bugs, which are injected to verify that the simulator finds them.
public enum PlantedBug: String, PlantableBug {
  /// No transaction compares the component's election key.
  case noFence = "no-fence"
  /// A transaction compares only the component's own election key, not those of older candidates.
  case fenceWithoutRange = "fence-without-range"
  /// A key is reconciled again before the informers have seen its last commit.
  case planBeforeOwnCommit = "plan-before-own-commit"
  /// A new leader reconciles without first reading the store's current revision.
  case staleAfterWinning = "stale-after-winning"
  /// Two new pods are written in one transaction.
  case twoPodsInOneTxn = "two-pods-in-one-txn"
  /// An informer occasionally drops an event.
  case lostWatchEvent = "lost-watch-event"
  /// An object with finalizers is removed immediately.
  case droppedFinalizer = "dropped-finalizer"
  /// The pods of a node that is merely slow are replaced immediately.
  case slowNodeReplaced = "slow-node-replaced"
  /// A ReplicationController counts only its pods that are ready.
  case unreadyReplicasUncounted = "unready-replicas-uncounted"
  /// A canary's pods are created before the traffic weights of its Service are set.
  case podsBeforeWeights = "pods-before-weights"
  /// A StatefulSet starts a pod before its predecessor is ready.
  case ordinalOutOfOrder = "ordinal-out-of-turn"
  /// A DaemonSet replaces pods without regard to `maxUnavailable`.
  case daemonsReplacedAtOnce = "daemons-replaced-at-once"
  /// A Job does not count pending pods against its parallelism.
  case pendingPodsUncounted = "pending-pods-uncounted"
  /// A CronJob that forbids concurrency starts a Job while another is running.
  case concurrentRun = "concurrent-run"
  /// A finished Job is removed before its time to live has passed.
  case expiredEarly = "expired-early"
  /// An autoscaler scales down without waiting for its stabilization window.
  case noStabilization = "no-stabilization"
  /// A disruption budget counts pods that are being evicted as healthy.
  case evictedPodsHealthy = "evicted-pods-healthy"
  /// A certificate is issued for a request that nobody has approved.
  case signedUnapproved = "signed-unapproved"
  /// A volume is bound to a claim although it is already bound to another.
  case volumeBoundTwice = "volume-bound-twice"
  /// The scheduler preempts pods in violation of their disruption budget.
  case budgetPreempted = "budget-preempted"
  /// The scheduler preempts pods of the same priority.
  case equalsPreempted = "equals-preempted"
}
