import Base
import JSON
import Objects
import ReconcilerKit
import Registry

/// A controller that records its templates as ControllerRevisions and updates its pods itself: the
/// shared logic of StatefulSets and DaemonSets.
///
/// A plan consists of the first of these stages that has any writes:
///
///     adopt and release --> record the template --> pods --> status --> trim the history
protocol RevisionedSetController: WorkloadController {
  /// Returns whether a pod whose labels match can belong to the set.
  func canOwn(_ pod: StoredObject, to set: StoredObject) -> Bool
  func planPodChanges(
    for set: WorkloadSetSnapshot, in view: ClusterView, context: inout PlanContext
  ) -> WorkloadSetPlan
  /// Returns the status of a set that is being deleted, or nil to leave it unchanged. Its revisions
  /// may already be deleted.
  func status(ofTerminating set: StoredObject, pods: [StoredObject], now: WallTime) -> JSONObject?
  /// Returns the Event that reports a rejected step. The controller watches Events to avoid
  /// duplicates.
  func rejectionEvent(of rejection: WriteRejection, for set: StoredObject) -> PlannedEvent
}

/// The writes and status that a controller plans for one StatefulSet or DaemonSet.
struct WorkloadSetPlan {
  /// The transactions to commit, which are independent of each other.
  var steps: [WriteStep] = []
  /// The `status` of the StatefulSet or DaemonSet before `steps` are committed.
  var status = JSONObject()
  /// The delays after which the decision may change without any change to the cluster.
  var requeueDelays: [Duration] = []
}

extension RevisionedSetController {
  var owns: [Kind] { [.controllerRevision, .pod] }

  func status(ofTerminating set: StoredObject, pods: [StoredObject], now: WallTime) -> JSONObject? {
    nil
  }

  func plan(for owner: StoredObject, in view: ClusterView, context: inout PlanContext)
    -> ReconcilePlan
  {
    if owner.meta.isBeingDeleted {
      let pods = view.controlledObjects(.pod, by: owner)
      let status = status(ofTerminating: owner, pods: pods, now: context.now)
      return status.map { ReconcilePlan(statusSteps($0, of: owner)) } ?? .nothing
    }
    guard let (selector, revisions, pods) = claimRevisionsAndPods(by: owner, in: view) else {
      return .nothing
    }
    // A stale cache would miss orphaned pods from a deleted predecessor, and cause duplicates.
    guard view.syncedRevision >= owner.createRevision else {
      return .waiting(for: owner.createRevision)
    }
    let ownershipSteps = revisions.steps + pods.steps
    guard ownershipSteps.isEmpty else { return .limitedToBurst(of: ownershipSteps) }
    let control = PodControl(of: owner)
    let history = RevisionHistory(of: owner, revisions: revisions.owned)
    guard let set = WorkloadSetSnapshot(owner, history: history, pods: pods.owned, now: context.now)
    else {
      return ReconcilePlan(
        control.droppingUnselectedCreations(
          [history.syncNewestRevisionStep(in: view)], by: selector, in: view))
    }
    let decision = planPodChanges(for: set, in: view, context: &context)
    var steps = control.droppingUnselectedCreations(decision.steps, by: selector, in: view)
    if steps.isEmpty { steps = statusSteps(decision.status, of: owner) }
    if steps.isEmpty {
      let current = AppsV1.StatefulSetStatus(decision.status).currentRevision
      steps = history.pruneSteps(
        keeping: Set(pods.owned.lazy.map(\.revisionLabel)).union([current]))
    }
    var plan = ReconcilePlan.limitedToBurst(of: steps)
    let requeueDelays = decision.requeueDelays + set.pods.compactMap(\.timeUntilAvailable)
    plan.requeueAfter = requeueDelays.filter { $0 > .zero }.min()
    return plan
  }

  /// Records a warning for the rejection, and also updates the status, because a normal plan never
  /// reaches its status stage while a step is being rejected.
  func reportRejection(
    _ rejection: WriteRejection, of key: WorkKey, in view: ClusterView, context: inout PlanContext
  ) -> ReconcilePlan {
    guard let owner = owner(at: key, in: view),
      let (_, revisions, pods) = claimRevisionsAndPods(by: owner, in: view)
    else { return .nothing }
    let event = rejectionEvent(of: rejection, for: owner)
    // A daemon pod has a new name in each attempt, so the rejection message differs too.
    let isNewEvent = event.isUnrecorded(in: view, ignoringMessage: kind == .daemonSet)
    var steps = isNewEvent ? [WriteStep([], event: event)] : []
    let history = RevisionHistory(of: owner, revisions: revisions.owned)
    if let set = WorkloadSetSnapshot(owner, history: history, pods: pods.owned, now: context.now) {
      steps += statusSteps(planPodChanges(for: set, in: view, context: &context).status, of: owner)
    }
    return ReconcilePlan(steps)
  }

  /// Adopts and releases the set's revisions and pods. Returns nil for a set that is malformed or
  /// being deleted.
  private func claimRevisionsAndPods(
    by set: StoredObject, in view: ClusterView
  ) -> (selector: LabelSelector, revisions: ControllerRefManager, pods: ControllerRefManager)? {
    guard PodControl(of: set).canCreatePods(in: view), let selector = LabelSelector(ofWorkload: set)
    else { return nil }
    return (
      selector, ControllerRefManager(.controllerRevision, by: set, matching: selector, in: view),
      ControllerRefManager(.pod, by: set, matching: selector, in: view) { canOwn($0, to: set) }
    )
  }

  private func statusSteps(_ status: JSONObject, of set: StoredObject) -> [WriteStep] {
    var changed = AnyKind.Workload(set)
    changed.status = AnyKind.Status(status)
    changed.status.observedGeneration = set.meta.generation
    return WriteStep.statusUpdate(of: set, to: changed.json).map { [$0] } ?? []
  }
}
