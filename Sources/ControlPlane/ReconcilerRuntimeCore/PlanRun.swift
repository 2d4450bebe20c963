import Base
import EtcdAPI
import Informers
import ReconcilerKit

/// A plan on its way into the store.
struct PlanRun: Sendable {
  /// Not sent yet.
  var steps: ArraySlice<Step>
  private(set) var order: Plan.Order
  let requeueAfter: Duration?
  var context: PlanContext
  /// The minimum time between the end of this plan and the next one of its key.
  var pause = Duration.zero
  var inFlight = 0
  var hasFailed = false
  /// The registry refused a step, and the reconciler is still to say so.
  private var rejection: Rejection?
  private var isRejectionReported = false
  /// The plan awaits a revision: once its needs are met, the key is planned once more.
  var shouldRequeue = false
  /// What the informers must have seen before the key is planned again; one per informer.
  private(set) var awaitedRevisions: [WorkQueue<WorkKey>.RequiredRevision] = []

  init(_ plan: Plan, context: PlanContext) {
    steps = plan.steps[...]
    order = plan.order
    requeueAfter = plan.requeueAfter
    self.context = context
  }

  var isFinished: Bool { steps.isEmpty && inFlight == 0 }

  /// Whether the next step may be sent now.
  var maySend: Bool {
    switch order {
    case .sequential: inFlight == 0
    case .independent: true
    }
  }

  mutating func awaitRevision(_ informer: Int, _ revision: Int64) {
    if let index = awaitedRevisions.firstIndex(where: { $0.informer == informer }) {
      awaitedRevisions[index].revision = max(awaitedRevisions[index].revision, revision)
    } else {
      awaitedRevisions.append(
        WorkQueue<WorkKey>.RequiredRevision(informer: informer, revision: revision))
    }
  }

  /// A step was not carried out for a reason that concerns this step alone.
  mutating func fail() {
    hasFailed = true
    if order == .sequential { steps = [] }
  }

  /// The registry refused a step.
  mutating func fail(with rejection: Rejection) {
    self.rejection = self.rejection ?? rejection
    fail()
  }

  /// The first rejection, once and when nothing else is left to do.
  mutating func nextUnreportedRejection() -> Rejection? {
    guard isFinished, !isRejectionReported, let rejection else { return nil }
    isRejectionReported = true
    return rejection
  }

  /// What says why comes after all else.
  mutating func reportRejection(with plan: Plan) {
    steps = plan.steps[...]
    order = plan.order
  }

  /// The store takes nothing now: the rest would fare no better.
  mutating func abort() {
    hasFailed = true
    isRejectionReported = true
    steps = []
  }
}
