import Base
import JSON
import Objects
import ReconcilerKit
import Reconcilers

/// A ReplicationController is scaled, loses pods, and is deleted and recreated.
struct ReplicationControllerScenario: WorkloadScenario {
  static let name = "replicationcontroller"
  static let plantedBugs: [PlantedBug] = [.unreadyReplicasUncounted]
  private static let key = ObjectKey.inDefault(.replicationController, "web")

  let reconcilers: [any Reconciler] = [ReplicaSetReconciler.replicationControllers]
  let checkers: [any HistoryChecker] = [ReplicaCountChecker()]
  let milestones = [RequiredEvent("a pod is made") { $0.created?.pod != nil }]
  private(set) var actions = [Self.createAction(replicas: 3)]
  private var replicas: Int64 = 3

  init(random: inout PRNG, plan: inout ControlPlaneFaultPlan) {
    for _ in 0..<6 {
      actions.append(.sleep(for: .seconds(random.randomBelow(5))))
      switch random.randomBelow(5) {
      case 0, 1:
        replicas = Int64(1 + random.randomBelow(6))
        actions.append(
          .edit(Self.key, as: AnyKind.Workload.self) { [replicas] in $0.spec.replicas = replicas })
      case 2, 3: actions.append(.deleteAnyPod())
      default:
        let policies: [DeleteOptions.Propagation] = [.background, .foreground, .orphan]
        let options = DeleteOptions(propagation: random.pick(policies))
        actions += [.delete(Self.key, options), Self.createAction(replicas: replicas)]
      }
    }
  }

  private static func createAction(replicas: Int64) -> UserAction {
    .create(key, ["spec": ["replicas": .number(replicas), "template": template(app: "web").value]])
  }

  func endStateDifferences(in cluster: SimulatedControlPlane) -> [String] {
    guard let owner = cluster.view[Self.key] else { return ["web is missing"] }
    let pods = cluster.view.objects(.pod).map {
      $0.meta.controller?.uid == owner.meta.uid && $0.isAvailable ? "a ready pod" : $0.meta.name
    }
    let fields = ["replicas", "readyReplicas", "availableReplicas"]
    return EndStateDescription.differences(
      expected: fields.map { "\($0)=\(replicas)" } + (0..<replicas).map { _ in "a ready pod" },
      found: fields.map { "\($0)=\(owner.json["status"]?[$0]?.int64 ?? 0)" } + pods)
  }
}

/// Checks that no pod is created beyond a ReplicationController's replicas.
private struct ReplicaCountChecker: HistoryChecker {
  static let name = "replica-count"

  func findViolation(_ moment: ObservedRevision) -> String? {
    for pod in moment.changes.filter({ $0.kind == .pod }).compactMap(\.created) {
      let uid = pod.meta.controller?.uid ?? ""
      let desired = moment.view.object(uid: uid)?.specReplicas ?? 0
      let count = moment.view.activePods(ofSet: uid).count
      if count > desired { return "\(pod.meta.name) is made as pod \(count) of \(desired)" }
    }
    return nil
  }
}
