import Base
import JSON
import Objects
import ReconcilerKit
import Reconcilers

/// The cluster is full of low-priority pods, two of them covered by a budget. One pod with special
/// constraints is created, followed by more high-priority pods than fit. Meanwhile, scheduler
/// leadership changes.
struct PreemptionScenario: WorkloadScenario {
  static let name = "preemption"
  static let plantedBugs = [PlantedBug.budgetPreempted, .equalsPreempted]

  let reconcilers: [any Reconciler] = [ReplicaSetReconciler(), DisruptionReconciler()]
  let checkers: [any HistoryChecker]
  let milestones = [RequiredEvent("a pod is preempted", isReached: PreemptionChecker.isPreemption)]
  private(set) var actions: [UserAction]
  private let minAvailable: Int

  enum PodRole: String, CaseIterable {
    /// Low priority.
    case batch
    /// Low priority, covered by a disruption budget.
    case kept
    /// High priority, like all following roles.
    case urgent
    /// Has affinity to a batch pod, so it must not preempt.
    case fan
    /// Has anti-affinity to all batch pods, so it preempts all of them on one node.
    case loner
    /// Has `preemptionPolicy: Never`.
    case polite

    init?(_ pod: StoredObject) { self.init(rawValue: pod.meta.labels["app"] ?? "") }
  }

  /// Each pod requests 2 of a hollow node's 8 CPUs.
  static let podsPerNode = 4

  init(random: inout PRNG, plan: inout ControlPlaneFaultPlan) {
    let capacity = Self.podsPerNode * plan.nodes.count
    minAvailable = 1 + random.randomBelow(2)
    checkers = [PreemptionChecker(minAvailable: minAvailable)]
    let budget: JSONValue = [
      "selector": ["matchLabels": ["app": "kept"]], "minAvailable": .number(Int64(minAvailable)),
    ]
    actions = [
      .create(ObjectKey(.priorityClass, name: "high"), ["value": 1000]),
      .create(
        ObjectKey(.priorityClass, name: "polite"), ["value": 1000, "preemptionPolicy": "Never"]),
      .create(.inDefault(.podDisruptionBudget, "kept"), ["spec": budget]),
      Self.createWorkload(.kept, replicas: 2), Self.createWorkload(.batch, replicas: capacity - 2),
      .wait(until: "the cluster is full") {
        $0.objects(.pod).count(where: \.isAvailable) == capacity
      }, Self.createWorkload(random.pick([.fan, .loner, .polite]), replicas: 1),
      .sleep(for: .seconds(random.randomBelow(4))),
      Self.createWorkload(.urgent, replicas: capacity),
    ]
  }

  /// At the end, every node is full, and the only low-priority pods on nodes are those that the
  /// budget protects.
  func endStateDifferences(in cluster: SimulatedControlPlane) -> [String] {
    let pods = cluster.view.objects(.pod)
    var differences = pods.filter { !CoreV1.Pod($0).status.nominatedNodeName.isEmpty }
      .filter { $0.pod?.node.isEmpty == true }.map { "\($0.meta.name) is still nominated" }
    for node in cluster.plan.nodes {
      let count = cluster.view.pods(onNode: node).count(where: \.isAvailable)
      if count != Self.podsPerNode { differences.append("\(node) runs \(count) pods") }
    }
    for (role, maxCount) in [(PodRole.batch, 0), (.kept, minAvailable)] {
      let count = pods.count { PodRole($0) == role && $0.pod?.node.isEmpty == false }
      if count > maxCount { differences.append("\(count) pods of \(role) have a node") }
    }
    return differences
  }

  private static func createWorkload(_ role: PodRole, replicas: Int) -> UserAction {
    var template = template(app: role.rawValue)
    template.spec.containers[0].resources.requests["cpu"] = Quantity("2")
    if role != .batch, role != .kept {
      template.spec.priorityClassName = role == .polite ? "polite" : "high"
    }
    let term = CoreV1.PodAffinityTerm {
      ($0.labelSelector, $0.topologyKey) = (.init(app: "batch"), "kubernetes.io/hostname")
    }
    let required = CoreV1.PodAffinity { $0.requiredDuringSchedulingIgnoredDuringExecution = [term] }
    if role == .fan { template.spec.affinity = .init { $0.podAffinity = required } }
    if role == .loner {
      template.spec.affinity = .init { $0.podAntiAffinity = .init(required.json) }
    }
    let spec: JSONValue = [
      "replicas": .number(Int64(replicas)), "template": template.value,
      "selector": ["matchLabels": ["app": .string(role.rawValue)]],
    ]
    return .create(.inDefault(.replicaSet, role.rawValue), ["spec": spec])
  }
}
