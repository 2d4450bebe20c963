import Base
import JSON
public import Objects
public import ReconcilerKit

/// Rolls out a Deployment's template through ReplicaSets, one per template
/// (kube-controller-manager's deployment controller).
///
///     Deployment --> ReplicaSet of the newest template   scaled up
///                    ReplicaSets of older templates      scaled down, retained for rollbacks
///
/// Stricter than Kubernetes: at every store revision, its ReplicaSets have at most `replicas` plus
/// the surge in non-terminating pods, unless a replica override is active.
public struct DeploymentReconciler: WorkloadController {
  public let name = "deployment"
  public let kind = Kind.deployment
  public let owns: [Kind] = [.replicaSet]
  public let watches: [Kind]

  /// A simulation whose `kinds` exclude ConfigMaps and Secrets does not watch them.
  public init(kinds: [Kind] = Kind.all) {
    watches = [.pod] + PinnedConfigCopies.kinds.filter(kinds.contains)
  }

  // MARK: - Watched changes

  public func owners(
    watching old: StoredObject?, _ new: StoredObject?, in view: ClusterView
  ) -> [StoredObject] {
    guard let object = new ?? old, let key = object.objectKey else { return [] }
    if key.kind == .pod { return owners(ofPod: old, new, in: view) }
    if key == DeploymentRollout.replicaOverrideSwitch {
      return view.objects(.deployment).filter { RolloutOptions(of: $0).usesReplicaOverride }
    }
    let watching = view.members(of: .deploymentsWatchingConfig(namespace: key.namespace))
    let readers = watching.filter { deployment in
      RolloutOptions(of: deployment).rollsOnChange
        && PinnedConfigCopies.pinnableSources(of: AppsV1.Deployment(deployment).spec.template)
          .contains(.init(kind: key.kind, name: key.name))
    }
    return readers + [view.controller(of: object, kind)].compactMap(\.self)
  }

  /// Returns the Deployments to reconcile when a pod becomes ready or unready, or terminates.
  private func owners(
    ofPod old: StoredObject?, _ new: StoredObject?, in view: ClusterView
  ) -> [StoredObject] {
    guard let pod = new ?? old, let controller = pod.meta.controller,
      controller.kind == Kind.replicaSet.name, Self.podState(old) != Self.podState(new)
    else { return [] }
    if let set = view.controller(of: pod, .replicaSet) {
      guard let deployment = view.controller(of: set, .deployment) else { return [] }
      // Without a second ReplicaSet, active pods matter only through the status of their set.
      let isOnlySet =
        !set.meta.isBeingDeleted && view.dependents(of: deployment.meta.uid).count == 1
      return isOnlySet && new?.isActivePod == true ? [] : [deployment]
    }
    // A pod whose ReplicaSet is deleted counts against the surge limit until it is deleted too.
    return view.object(uid: controller.uid) == nil ? owners(selecting: pod, in: view) : []
  }

  private enum PodState { case none, terminal, terminating, starting, ready }

  private static func podState(_ object: StoredObject?) -> PodState {
    guard let object, let pod = object.pod else { return .none }
    if pod.isTerminal { return .terminal }
    if object.meta.isBeingDeleted { return .terminating }
    return pod.isReady ? .ready : .starting
  }

  // MARK: - Planning

  public func plan(
    for deployment: StoredObject, in view: ClusterView, context: inout PlanContext
  ) -> ReconcilePlan {
    guard let objectKey = deployment.objectKey, let spec = DeploymentSpec(deployment)
    else { return .nothing }
    func makeRollout(_ sets: [StoredObject]) -> DeploymentRollout {
      DeploymentRollout(deployment, objectKey, spec, sets: sets, in: view, now: context.now)
    }
    if deployment.meta.isBeingDeleted {
      let owned = view.controlledObjects(.replicaSet, by: deployment)
      return ReconcilePlan(makeRollout(owned).statusUpdate(.counts).step)
    }
    let claimed = ControllerRefManager(
      .replicaSet, by: deployment, matching: spec.selector, in: view)
    if !claimed.steps.isEmpty { return ReconcilePlan(claimed.steps) }
    let current = makeRollout(claimed.owned)
    return Self.planConfigPinsAndRevert(current, &context.random) ?? Self.planRollout(current)
  }

  /// Reports a rejected ReplicaSet or configuration copy in the Progressing condition.
  public func reportRejection(
    _ rejection: WriteRejection, of key: WorkKey, in view: ClusterView, context: inout PlanContext
  ) -> ReconcilePlan {
    guard let deployment = owner(at: key, in: view), !deployment.meta.isBeingDeleted,
      let objectKey = deployment.objectKey, let spec = DeploymentSpec(deployment)
    else { return .nothing }
    let owned = view.controlledObjects(.replicaSet, by: deployment)
    let rollout = DeploymentRollout(
      deployment, objectKey, spec, sets: owned, in: view, now: context.now)
    if case .forbidden(let kind, _, _) = rejection, PinnedConfigCopies.kinds.contains(kind) {
      // The rollout must wait for the rejected ConfigMap or Secret copy, but scaling can proceed.
      let steps = rollout.isScalingEvent ? rollout.scalingSteps() : []
      return Self.planWithStatusUpdate(
        rollout, steps, .counts, condition: rollout.configCopyFailureCondition(rejection))
    }
    guard rollout.newSetIndex == nil, case .forbidden(.replicaSet, let name, _) = rejection,
      let condition = rollout.creationFailureCondition(of: name, rejection)
    else { return .nothing }
    return ReconcilePlan(rollout.statusUpdate(.counts, condition: condition).step)
  }

  /// Plans the writes for configuration copies and automatic rollbacks. They may change the
  /// template, so they precede the creation of its ReplicaSet.
  private static func planConfigPinsAndRevert(_ rollout: DeploymentRollout, _ random: inout PRNG)
    -> ReconcilePlan?
  {
    // A ConfigMap or Secret written just before the Deployment belongs to the same rollout.
    let written = rollout.deployment.modRevision
    if rollout.spec.options.rollsOnChange, !rollout.isObserved,
      rollout.view.syncedRevision < written
    {
      return .waiting(for: written)
    }
    let step =
      rollout.adoptOrphanedCopyStep() ?? rollout.fallbackAnnotationStep() ?? rollout.revertStep()
      ?? rollout.nextConfigCopyStep(&random)
    return step.map { ReconcilePlan([$0]) }
  }

  private static func planRollout(_ rollout: DeploymentRollout) -> ReconcilePlan {
    if let set = rollout.newSet, !set.isBeingDeleted,
      let step = rollout.syncNewReplicaSetStep(of: set) ?? rollout.syncRevisionStep(set)
    {
      return ReconcilePlan([step])
    }
    if rollout.usesReplicaOverride {
      let lacksSet = rollout.newSetIndex == nil && !rollout.spec.isPaused
      return lacksSet
        ? planReplicaSetCreation(rollout)
        : planWithStatusUpdate(rollout, rollout.replicaOverrideSteps(), .replicaOverride)
    }
    if let condition = rollout.pauseCondition {
      return ReconcilePlan(rollout.statusUpdate(.counts, condition: condition).step)
    }
    if rollout.spec.isPaused {
      return planWithStatusUpdate(rollout, rollout.scalingSteps() + rollout.cleanupSteps(), .counts)
    }
    // Recreate cannot scale several sets in proportion, so it removes the old ones first.
    if rollout.isScalingEvent, rollout.spec.isRolling || rollout.sets.count(where: \.isActive) <= 1
    {
      return planWithStatusUpdate(rollout, rollout.scalingSteps(), .counts)
    }
    var steps = rollout.spec.isRolling ? rollout.rollingUpdateSteps() : rollout.recreateSteps()
    let mayCreate = rollout.spec.isRolling || steps.isEmpty && !rollout.oldPodsRemain
    if rollout.newSetIndex == nil && mayCreate { return planReplicaSetCreation(rollout) }
    if rollout.isComplete { steps += rollout.cleanupSteps() }
    return planWithStatusUpdate(
      rollout, steps, .rollout, condition: rollout.foundReplicaSetCondition)
  }

  private static func planReplicaSetCreation(_ rollout: DeploymentRollout) -> ReconcilePlan {
    let collisions = rollout.status.collisionCount?.asCount ?? 0
    switch rollout.planReplicaSetCreation(collisions: collisions) {
    case .create(let step, let key):
      // Do not update the status yet. The controller that overrides replicas trusts the
      // Deployment's revision as soon as its status is up to date.
      if rollout.usesReplicaOverride { return ReconcilePlan([step]) }
      let report = rollout.statusUpdate(
        .rollout, condition: rollout.createdReplicaSetCondition(key), revision: rollout.nextRevision
      )
      return rollout.makePlan([step], report)
    case .collision:
      return ReconcilePlan(rollout.statusUpdate(.rollout, collisions: collisions + 1).step)
    }
  }

  /// Appends the status update to the steps. It comes last, because the earlier steps require the
  /// Deployment to be unchanged.
  private static func planWithStatusUpdate(
    _ rollout: DeploymentRollout, _ steps: [WriteStep],
    _ scope: DeploymentRollout.StatusUpdateScope,
    condition: Condition? = nil
  ) -> ReconcilePlan {
    rollout.makePlan(steps, rollout.statusUpdate(scope, condition: condition))
  }
}

extension DeploymentRollout {
  fileprivate func makePlan(
    _ steps: [WriteStep], _ report: (step: WriteStep?, lookAgain: Duration?)
  )
    -> ReconcilePlan
  {
    var plan = ReconcilePlan(
      steps + [report.step].compactMap { $0 }, requeueAfter: report.lookAgain)
    plan.awaitedRevision = awaitedRevision
    return plan
  }
}
