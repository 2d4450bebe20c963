import ReconcilerKit

/// Describes one run of a simulated cluster: its reconcilers, the user's actions, and the
/// conditions that must hold during and after the run.
protocol ClusterScenario {
  /// The reconcilers of the controller manager's processes.
  var reconcilers: [any Reconciler] { get }
  /// The user performs these in order while faults are injected.
  var actions: [UserAction] { get }
  /// Checkers that run on every revision, in addition to those of all scenarios.
  var checkers: [any HistoryChecker] { get }
  /// Events that must occur in every run, so that a scenario cannot pass by doing nothing.
  var milestones: [RequiredEvent] { get }
  /// Returns the differences from the expected end state. Once the user is done and the result is
  /// empty, it must stay empty, with no further reads or writes.
  func endStateDifferences(in cluster: SimulatedControlPlane) -> [String]
}

/// An event that must occur at some revision of a run.
struct RequiredEvent {
  /// The name used in reports, such as `a pod is evicted`.
  let name: String
  let isReached: (ObservedRevision.Change) -> Bool

  init(_ name: String, isReached: @escaping (ObservedRevision.Change) -> Bool) {
    self.name = name
    self.isReached = isReached
  }
}
