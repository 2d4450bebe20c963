import ReconcilerKit

/// Describes one run of a simulated cluster: which reconcilers run, what the user does, and what
/// must hold meanwhile and at the end.
protocol ClusterScenario {
  /// The reconcilers of the controller manager's processes.
  var reconcilers: [any Reconciler] { get }
  /// The user carries these out one after the other, while faults strike.
  var actions: [UserAction] { get }
  /// These see every revision, beside the checkers that all stories have.
  var checkers: [any HistoryChecker] { get }
  /// Each must be reached in every run, since a story in which nothing happens proves nothing.
  var milestones: [Milestone] { get }
  /// Says what is not yet as it must be at the end. Once the user is done and this is empty, it
  /// must stay empty, and nothing may be read or written any more.
  func differences(in cluster: ControlCluster) -> [String]
}

/// A thing that must happen at some revision of a run.
struct Milestone {
  /// Names it in reports: `a pod is evicted`.
  let name: String
  let isReached: (ObservedRevision.Change) -> Bool

  init(_ name: String, isReached: @escaping (ObservedRevision.Change) -> Bool) {
    self.name = name
    self.isReached = isReached
  }
}
