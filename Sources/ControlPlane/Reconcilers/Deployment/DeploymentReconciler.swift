import Base
import JSON
public import Objects
public import ReconcilerKit

/// Rolls a Deployment's template out through ReplicaSets, one for each template
/// (kube-controller-manager's deployment controller).
///
///     Deployment --> ReplicaSet of the newest template   grows
///                    ReplicaSets of older templates      shrink, and are kept for rollbacks
///
/// Stricter than Kubernetes: at every revision of the store the pods of all its ReplicaSets that
/// are not being deleted are at most `replicas` and the surge, unless it is steered.
public struct DeploymentReconciler: WorkloadController {
  public let name = "deployment"
  public let kind = Kind.deployment
  public let owns: [Kind] = [.replicaSet]
  public let watches: [Kind]

  /// A simulation whose `kinds` lack ConfigMaps and Secrets is spared their watches.
  public init(kinds: [Kind] = Kind.all) {
    watches = [.pod] + ConfigurationPins.kinds.filter(kinds.contains)
  }

  // MARK: - What matters

  public func owners(
    watching old: StoredObject?, _ new: StoredObject?, in view: ClusterView
  ) -> [StoredObject] {
    guard let object = new ?? old, let key = object.objectKey else { return [] }
    if key.kind == .pod { return owners(ofPod: old, new, in: view) }
    if key == Rollout.steeringSwitch {
      return view.objects(.deployment).filter { RolloutOptions(of: $0).isSteered }
    }
    let following = view.members(of: .deploymentsFollowingSources(namespace: key.namespace))
    let readers = following.filter { deployment in
      RolloutOptions(of: deployment).rollsOnChange
        && ConfigurationPins.sources(of: AppsV1.Deployment(deployment).spec.template)
          .contains(.init(kind: key.kind, name: key.name))
    }
    return readers
      + [ControllerRefManager.controller(of: object, kind, in: view)].compactMap(\.self)
  }

  /// A pod matters that gets ready, ceases to be, or ends.
  private func owners(
    ofPod old: StoredObject?, _ new: StoredObject?, in view: ClusterView
  ) -> [StoredObject] {
    guard let pod = new ?? old, let controller = pod.meta.controller,
      controller.kind == Kind.replicaSet.name, Self.standing(old) != Self.standing(new)
    else { return [] }
    if let set = ControllerRefManager.controller(of: pod, .replicaSet, in: view) {
      guard let deployment = ControllerRefManager.controller(of: set, .deployment, in: view) else {
        return []
      }
      return [deployment]
    }
    // A pod whose ReplicaSet is gone takes a place until it goes too.
    return view.object(uid: controller.uid) == nil ? owners(selecting: pod, in: view) : []
  }

  private enum Standing { case none, ended, leaving, starting, ready }

  private static func standing(_ object: StoredObject?) -> Standing {
    guard let object, let pod = object.pod else { return .none }
    if pod.hasEnded { return .ended }
    if object.meta.isBeingDeleted { return .leaving }
    return pod.isReady ? .ready : .starting
  }

  // MARK: - Planning

  public func plan(
    for deployment: StoredObject, in view: ClusterView, context: inout PlanContext
  ) -> Plan {
    guard let objectKey = deployment.objectKey, let spec = DeploymentSpec(deployment)
    else { return .nothing }
    func rollout(_ sets: [StoredObject]) -> Rollout {
      Rollout(deployment, objectKey, spec, sets: sets, in: view, now: context.now)
    }
    if deployment.meta.isBeingDeleted {
      let owned = ControllerRefManager.controlled(.replicaSet, by: deployment, in: view)
      return Plan([rollout(owned).report(.counts).step].compactMap { $0 })
    }
    let custody = ControllerRefManager(
      .replicaSet, by: deployment, matching: spec.selector, in: view)
    if !custody.steps.isEmpty { return Plan(custody.steps) }
    let present = rollout(custody.owned)
    return Self.grantWishes(present, &context.random) ?? Self.plan(present)
  }

  /// A newest set or a copy that the registry refuses: the condition Progressing says why.
  public func explain(
    _ rejection: Rejection, of key: WorkKey, in view: ClusterView, context: inout PlanContext
  ) -> Plan {
    guard let deployment = owner(at: key, in: view), !deployment.meta.isBeingDeleted,
      let objectKey = deployment.objectKey, let spec = DeploymentSpec(deployment)
    else { return .nothing }
    let owned = ControllerRefManager.controlled(.replicaSet, by: deployment, in: view)
    let rollout = Rollout(
      deployment, objectKey, spec, sets: owned, in: view, now: context.now)
    if case .forbidden(let kind, _, _) = rejection, ConfigurationPins.kinds.contains(kind) {
      // The template has to wait for its copy, but the number of pods need not.
      let steps = rollout.isScaled ? rollout.resizing() : []
      return Self.finish(rollout, steps, .counts, news: rollout.refusalOfCopy(rejection))
    }
    guard rollout.newest == nil, case .forbidden(.replicaSet, let name, _) = rejection,
      let news = rollout.refusal(of: name, rejection)
    else { return .nothing }
    return Plan([rollout.report(.counts, news: news).step].compactMap { $0 })
  }

  /// These writes may change the template, so they come before a set is made for it.
  private static func grantWishes(_ rollout: Rollout, _ random: inout PRNG) -> Plan? {
    // A source that was written just before the Deployment belongs to the same revision.
    let written = rollout.deployment.modRevision
    if rollout.spec.wishes.rollsOnChange, !rollout.isObserved, rollout.view.reached < written {
      return .waiting(for: written)
    }
    let step =
      rollout.copyAdoption() ?? rollout.fallbackNote() ?? rollout.revert()
      ?? rollout.configuration(&random)
    return step.map { Plan([$0]) }
  }

  private static func plan(_ rollout: Rollout) -> Plan {
    if let set = rollout.newSet, !set.isBeingDeleted,
      let step = rollout.renewal(of: set) ?? rollout.revisionNote(set)
    {
      return Plan([step])
    }
    if rollout.isSteered {
      let lacksSet = rollout.newest == nil && !rollout.spec.isPaused
      return lacksSet ? create(rollout) : finish(rollout, rollout.steering(), .steered)
    }
    if let news = rollout.pauseNews {
      return Plan([rollout.report(.counts, news: news).step].compactMap { $0 })
    }
    if rollout.spec.isPaused {
      return finish(rollout, rollout.resizing() + rollout.cleanUp(), .counts)
    }
    // Recreate cannot scale several sets in proportion, so it removes the old ones first.
    if rollout.isScaled, rollout.spec.isRolling || rollout.sets.count(where: \.isActive) <= 1 {
      return finish(rollout, rollout.resizing(), .counts)
    }
    var steps = rollout.spec.isRolling ? rollout.rolling() : rollout.recreating()
    let mayCreate = rollout.spec.isRolling || steps.isEmpty && !rollout.oldPodsRemain
    if rollout.newest == nil && mayCreate { return create(rollout) }
    if rollout.isComplete { steps += rollout.cleanUp() }
    return finish(rollout, steps, .rollout, news: rollout.foundNews)
  }

  private static func create(_ rollout: Rollout) -> Plan {
    let collisions = rollout.status.collisionCount?.asCount ?? 0
    switch rollout.creation(collisions: collisions) {
    case .make(let step, let key):
      // The steering controller trusts the revision of a Deployment whose status is up to date.
      if rollout.isSteered { return Plan([step]) }
      let report = rollout.report(
        .rollout, news: rollout.createdNews(key), revision: rollout.wantedRevision)
      return rollout.plan([step], report)
    case .collision:
      let report = rollout.report(.rollout, collisions: collisions + 1)
      return Plan([report.step].compactMap { $0 })
    }
  }

  /// The status comes last: the steps before it compare the Deployment.
  private static func finish(
    _ rollout: Rollout, _ steps: [Step], _ scope: Rollout.Scope,
    news: Condition? = nil
  ) -> Plan {
    rollout.plan(steps, rollout.report(scope, news: news))
  }
}

extension Rollout {
  fileprivate func plan(_ steps: [Step], _ report: (step: Step?, lookAgain: Duration?)) -> Plan {
    var plan = Plan(steps + [report.step].compactMap { $0 }, lookAgain: report.lookAgain)
    plan.awaits = awaits
    return plan
  }
}
