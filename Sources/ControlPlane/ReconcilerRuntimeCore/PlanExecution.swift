import Base
import EtcdAPI
import Informers
import ReconcilerKit

/// The execution state of a plan while its steps are committed.
struct PlanExecution: Sendable {
  var steps: ArraySlice<WriteStep>
  private(set) var order: ReconcilePlan.StepOrder
  let requeueAfter: Duration?
  var context: PlanContext
  /// The minimum time between the end of this plan and the next one of its key.
  var pause = Duration.zero
  var inFlight = 0
  var hasFailed = false
  /// The first rejection by the registry, which the reconciler has yet to report.
  private var rejection: WriteRejection?
  private var isRejectionReported = false
  /// Whether the key is reconciled again once the informers have reached `awaitedRevisions`.
  var shouldRequeue = false
  /// The revisions that the informers must reach before the key is reconciled again. At most one
  /// per informer.
  private(set) var awaitedRevisions: [WorkQueue<WorkKey>.RequiredRevision] = []

  init(_ plan: ReconcilePlan, context: PlanContext) {
    steps = plan.steps[...]
    order = plan.order
    requeueAfter = plan.requeueAfter
    self.context = context
  }

  var isFinished: Bool { steps.isEmpty && inFlight == 0 }

  var maySend: Bool { order == .independent || inFlight == 0 }

  mutating func awaitRevision(_ informer: Int, _ revision: Int64) {
    if let index = awaitedRevisions.firstIndex(where: { $0.informer == informer }) {
      awaitedRevisions[index].revision = max(awaitedRevisions[index].revision, revision)
    } else {
      awaitedRevisions.append(.init(informer: informer, revision: revision))
    }
  }

  /// Records a failure that only affects one step of the plan. A sequential plan stops.
  mutating func recordStepFailure() {
    hasFailed = true
    if order == .sequential { steps = [] }
  }

  mutating func recordStepFailure(with rejection: WriteRejection) {
    self.rejection = self.rejection ?? rejection
    recordStepFailure()
  }

  /// Returns the first rejection once, after all steps have finished.
  mutating func nextUnreportedRejection() -> WriteRejection? {
    guard isFinished, !isRejectionReported, let rejection else { return nil }
    isRejectionReported = true
    return rejection
  }

  /// Continues with the plan that reports the rejection.
  mutating func startRejectionReport(with plan: ReconcilePlan) {
    steps = plan.steps[...]
    order = plan.order
  }

  /// Drops the remaining steps, because the store is currently not accepting writes.
  mutating func abort() {
    hasFailed = true
    isRejectionReported = true
    steps = []
  }
}
