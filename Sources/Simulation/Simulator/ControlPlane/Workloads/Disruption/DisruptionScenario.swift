import Base
import JSON
import Objects
import ReconcilerKit
import Reconcilers
import Registry

/// A Deployment under a disruption budget, whose pods are evicted as fast as the budget allows
/// while others are deleted, replaced and lost.
struct DisruptionScenario: WorkloadScenario {
  static let name = "disruption"
  static let plantedBugs = [PlantedBug.evictedPodsHealthy]

  let reconcilers: [any Reconciler] = [
    DisruptionReconciler(), DeploymentReconciler(kinds: []), ReplicaSetReconciler(),
  ]
  let checkers: [any HistoryChecker] = [DisruptionChecker(healthyMin: 2)]
  let milestones = [
    RequiredEvent("a healthy pod is evicted", isReached: DisruptionChecker.isEviction)
  ]
  private(set) var actions: [UserAction]
  private var web = UserWorkload(kind: .deployment, namespace: "default", name: "web")
  private let rule: Rule

  /// A budget field and its value. Every rule requires two healthy pods with three replicas;
  /// `ofFour` is the number required with four replicas.
  private typealias Rule = (field: String, value: JSONValue, ofFour: Int)
  private static let rules: [Rule] = [
    ("minAvailable", 2, 2), ("minAvailable", "60%", 3), ("maxUnavailable", 1, 3),
    ("maxUnavailable", "30%", 2),
  ]
  private static let budget = ObjectKey.inDefault(.podDisruptionBudget, "web")

  init(random: inout PRNG, plan: inout ControlPlaneFaultPlan) {
    rule = random.pick(Self.rules)
    web.replicas = 3 + random.randomBelow(2)
    var spec = PolicyV1.PodDisruptionBudgetSpec { $0.selector = .init(app: "web") }
    spec.json[rule.field] = rule.value
    if random.oneIn(2) { spec.unhealthyPodEvictionPolicy = "AlwaysAllow" }
    actions = [.create(web.key, .object(web.json)), .create(Self.budget, ["spec": spec.value])]
    for _ in 0..<3 {
      actions.append(Self.evict(where: \.isAvailable))
      switch random.randomBelow(4) {
      case 0: actions.append(.deleteAnyPod())
      case 1: actions += Self.drain(random.pick(plan.nodes))
      case 2: web.replicas = 3 + random.randomBelow(2)
      default: web.version = 2
      }
      actions.append(.edit(web.key, as: AnyKind.Workload.self, change: web.applyDesiredFields))
    }
  }

  func endStateDifferences(in cluster: SimulatedControlPlane) -> [String] {
    let desired = web.replicas == 3 ? 2 : rule.ofFour
    let expected = [
      "expectedPods=\(web.replicas)", "currentHealthy=\(web.replicas)", "desiredHealthy=\(desired)",
      "disruptionsAllowed=\(web.replicas - desired)", "observedGeneration=1",
    ]
    let status = cluster.view[Self.budget]?.json["status"]?.object?.without("conditions")
    let pods = cluster.view.objects(.pod).map {
      "\($0.firstImage) ready=\($0.isAvailable)"
    }
    return EndStateDescription.differences(
      expected: expected + repeatElement("app:v\(web.version) ready=true", count: web.replicas),
      found: (status?.members ?? []).map { "\($0.name)=\($0.value.text())" } + pods)
  }

  /// Retries until the budget allows evicting one of the matching pods.
  private static func evict(where matches: @escaping (StoredObject) -> Bool) -> UserAction {
    UserAction("evict a pod") { context in
      context.randomPod(where: matches).map { evictionDecision(of: $0, context) } ?? .wait
    }
  }

  private static func drain(_ node: String) -> [UserAction] {
    var evictAll = UserAction("drain \(node)") { context in
      context.randomPod { $0.pod?.node == node }.map { evictionDecision(of: $0, context) } ?? .done
    }
    evictAll.isRepeated = true
    let key = ObjectKey(.node, name: node)
    return [
      .edit(key, as: CoreV1.Node.self) { $0.spec.unschedulable = true }, evictAll,
      .edit(key, as: CoreV1.Node.self) { $0.spec.unschedulable = false },
    ]
  }

  private static func evictionDecision(of pod: StoredObject, _ context: UserAction.Context)
    -> UserAction.NextStep
  {
    (try? .write(VoluntaryEviction.step(evicting: pod, in: context.view, at: context.cluster.now)))
      ?? .wait
  }
}
