import Base
import JSON
import Objects
import ReconcilerKit
import Reconcilers

/// The `control-plane` scenario: a seeded script of Deployments, ReplicaSets, namespaces and
/// finalizers.
struct ScriptedScenario: ClusterScenario {
  let reconcilers: [any Reconciler]
  let checkers: [any HistoryChecker]
  /// No milestones are required, because a script may immediately undo an action. Tests check
  /// coverage across many seeds instead.
  let milestones: [RequiredEvent] = []
  private let script: UserScript

  init(random: inout PRNG, plan: ControlPlaneFaultPlan) {
    var kinds: [Kind] = [.deployment, .event, .lease, .namespace, .node, .pod, .replicaSet]
    if plan.hasQuotas { kinds.append(.resourceQuota) }
    reconcilers = BuiltInReconcilers.controllerManagerReconcilers(of: kinds.sorted())
    checkers = plan.faults.isEmpty ? [PodWriteBudgetChecker()] : []
    script = UserScript(
      random: &random, actionCount: plan.actionCount,
      scope: UserScript.SupportedFeatures(
        reconcilers: reconcilers.map(\.name), hasQuotas: plan.hasQuotas))
  }

  var actions: [UserAction] {
    var actions = script.actions.map(Self.makeUserAction)
    // Keep removing finalizers after the last action, because a write that adds one may be applied
    // late if its response was lost.
    actions[actions.count - 1].recurringAction = Self.removeFinalizerStep
    return actions
  }

  func endStateDifferences(in cluster: SimulatedControlPlane) -> [String] {
    EndStateDescription.differences(
      expected: EndStateDescription.expectedLines(script, nodes: cluster.plan.nodes),
      found: EndStateDescription.actualLines(
        in: cluster.view, running: cluster.nodes.flatMap(\.runningPods)))
  }

  private static func makeUserAction(_ action: UserScript.Action) -> UserAction {
    switch action {
    case .apply(let workload): return .create(workload.key, .object(workload.json))
    case .change(let workload):
      return .edit(workload.key, as: AnyKind.Workload.self, change: workload.applyDesiredFields)
    case .deletePod(let workload, let grace):
      return .deleteAnyPod(graceSeconds: grace, where: workload.selects)
    case .delete(let workload, let propagation):
      return .delete(workload.key, DeleteOptions(propagation: propagation))
    case .awaitAdoption(let workload):
      return .wait(until: "\(workload.name) has adopted") { hasAdopted(workload, $0) }
    case .addFinalizer(let workload, let isPod): return addFinalizerAction(workload, isPod: isPod)
    case .removeFinalizers:
      var action = UserAction("release") { removeFinalizerStep(&$0).map { .write($0) } ?? .done }
      action.isRepeated = true
      return action
    case .maintainNamedPod(let name): return .recurring { recreatePodStep(name, in: $0.view) }
    case .deleteNamedPod(let name):
      return UserAction("delete \(name)", isOptional: true) { context in
        guard let pod = context.view[namedPodKey(name)], !pod.meta.isBeingDeleted else {
          return .wait
        }
        return .write(WriteStep([.delete(pod, DeleteOptions())]))
      }
    case .createNamespace(let name): return .create(ObjectKey(.namespace, name: name))
    case .createQuota(let name):
      // The limit is never reached. Other tests cover enforcement.
      let key = ObjectKey.inDefault(.resourceQuota, name)
      return .create(key, ["spec": ["hard": ["pods": "1000"]]])
    case .deleteNamespace(let name): return .delete(ObjectKey(.namespace, name: name))
    case .rest: return UserAction("rest") { $0.attempt > 8 ? .done : .wait }
    }
  }

  private static func hasAdopted(_ workload: UserWorkload, _ view: ClusterView) -> Bool {
    guard let owner = view[workload.key] else { return false }
    let kind: Kind = workload.kind == .deployment ? .replicaSet : .pod
    return view.objects(kind, in: workload.namespace).allSatisfy {
      $0.meta.labels["app"] != workload.name || $0.meta.isBeingDeleted
        || $0.pod?.isTerminal == true || $0.meta.controller?.uid == owner.meta.uid
    }
  }

  // MARK: - Finalizers

  private static func addFinalizerAction(_ workload: UserWorkload, isPod: Bool) -> UserAction {
    UserAction("hold \(workload.name)", isOptional: isPod) { context in
      let found = isPod ? context.randomPod(where: workload.selects) : context.view[workload.key]
      guard let old = found, !old.meta.isBeingDeleted else { return .wait }
      return .write(finalizerUpdateStep(old, isHeld: true))
    }
  }

  private static func removeFinalizerStep(_ context: inout UserAction.Context) -> WriteStep? {
    [Kind.deployment, .replicaSet, .pod].flatMap { context.view.objects($0) }
      .first { $0.meta.finalizers.contains(SimulatedUser.finalizer) }
      .map { finalizerUpdateStep($0, isHeld: false) }
  }

  private static func finalizerUpdateStep(_ old: StoredObject, isHeld: Bool) -> WriteStep {
    var finalizers = old.meta.finalizers.filter { $0 != SimulatedUser.finalizer }
    if isHeld { finalizers.append(SimulatedUser.finalizer) }
    var object = AnyKind.Object(old)
    object.metadata.finalizers = finalizers
    return WriteStep([.update(from: old, to: object.json)])
  }

  // MARK: - Pods with fixed names

  private static func namedPodKey(_ name: String) -> ObjectKey {
    .inDefault(.pod, name)
  }

  private static func recreatePodStep(_ name: String, in view: ClusterView) -> WriteStep? {
    if let old = view[namedPodKey(name)] {
      guard old.pod?.isTerminal == true, !old.meta.isBeingDeleted else { return nil }
      return WriteStep([.delete(old, DeleteOptions())])
    }
    guard view[ObjectKey(.namespace, name: "default")] != nil else { return nil }
    var pod = CoreV1.Pod { ($0.apiVersion, $0.kind) = ("v1", "Pod") }
    (pod.metadata.name, pod.metadata.namespace) = (name, "default")
    pod.metadata.labels["identity"] = name
    pod.spec = UserWorkload.podSpec(image: "db:v1")
    return WriteStep([.create(.pod, pod.json)])
  }
}
