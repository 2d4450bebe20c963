import Base
import JSON
import NodeAgentCore
import Objects
import ReconcilerKit
import Reconcilers

/// A scenario in which the pods of a workload are overloaded until its autoscaler reaches the
/// maximum replicas, and then idle until it returns to the minimum.
struct AutoscalerScenario: WorkloadScenario {
  static let name = "autoscaler"
  static let plantedBugs = [PlantedBug.noStabilization]

  private static let key = ObjectKey.inDefault(.horizontalPodAutoscaler, "web")
  private let workload: UserWorkload
  private let limits: ScalingChecker.Limits

  init(random: inout PRNG, plan: inout ControlPlaneFaultPlan) {
    workload = UserWorkload(
      kind: random.pick([.deployment, .replicaSet]), namespace: "default", name: "web")
    limits = ScalingChecker.Limits(
      replicas: Int64(1 + random.randomBelow(2))...Int64(4 + random.randomBelow(2)),
      stepUp: Int64(1 + random.randomBelow(2)), windowSeconds: Int64(15 + random.randomBelow(6)))
  }

  var reconcilers: [any Reconciler] {
    var settings = AutoscalerSettings()
    settings.syncPeriod = .seconds(2)
    return [
      AutoscalerReconciler(settings, kinds: [workload.kind]), DeploymentReconciler(),
      ReplicaSetReconciler(),
    ]
  }

  var actions: [UserAction] {
    [
      .create(workload.key, .object(workload.json)), .create(Self.key, ["spec": spec]),
      .recurring(Self.podLoadUpdateStep), Self.setLoadAction("cpu=400m"), .deleteAnyPod(),
      .wait(until: "the maximum is reached") { replicas(in: $0) == limits.replicas.upperBound },
      Self.setLoadAction("cpu=10m"),
      .wait(until: "the minimum is reached") { replicas(in: $0) == limits.replicas.lowerBound },
      .delete(Self.key),
    ]
  }

  var checkers: [any HistoryChecker] { [ScalingChecker(target: workload.key, limits: limits)] }

  var milestones: [RequiredEvent] {
    ["cpu resource above target", "All metrics below target"].map { reason in
      RequiredEvent("a rescale for \(reason)") {
        $0.kind == .event && $0.new.map(CoreV1.Event.init)?.message.hasSuffix(reason) == true
      }
    }
  }

  func endStateDifferences(in cluster: SimulatedControlPlane) -> [String] {
    let view = cluster.view
    let (desired, pods) = (replicas(in: view), view.objects(.pod))
    let counts =
      [Int64(pods.count), Int64(pods.count { $0.pod?.isReady == true })]
      + ["replicas", "availableReplicas"].map {
        view[workload.key]?.json["status"]?[$0]?.int64 ?? 0
      }
    return counts.allSatisfy { $0 == desired }
      ? [] : ["\(counts) pods exist, are ready, are counted and are available, not \(desired)"]
  }

  private func replicas(in view: ClusterView) -> Int64 {
    view[workload.key]?.specReplicas ?? 0
  }

  private var spec: JSONValue {
    let target: JSONValue = ["type": "AverageValue", "averageValue": "100m"]
    let policy: JSONValue = ["type": "Pods", "value": .number(limits.stepUp), "periodSeconds": 3]
    return [
      "scaleTargetRef": [
        "apiVersion": "apps/v1", "kind": .string(workload.kind.name), "name": "web",
      ],
      "minReplicas": .number(limits.replicas.lowerBound),
      "maxReplicas": .number(limits.replicas.upperBound),
      "metrics": [["type": "Resource", "resource": ["name": "cpu", "target": target]]],
      "behavior": [
        "scaleUp": ["policies": [policy]],
        "scaleDown": ["stabilizationWindowSeconds": .number(limits.windowSeconds)],
      ],
    ]
  }

  /// Annotates the autoscaler with the usage that each pod should report.
  private static func setLoadAction(_ usage: String) -> UserAction {
    .edit(key, as: AnyKind.Object.self) { $0.metadata.annotations = StringMap(["load": usage]) }
  }

  private static func podLoadUpdateStep(_ context: inout UserAction.Context) -> WriteStep? {
    guard let load = context.view[key]?.meta.annotations["load"],
      let pod = context.randomPod(where: {
        $0.pod?.isReady == true && $0.meta.annotations[HollowNode.usageAnnotation] != load
      })
    else { return nil }
    var changed = CoreV1.Pod(pod)
    changed.metadata.annotations[HollowNode.usageAnnotation] = load
    return WriteStep([.update(from: pod, to: changed.json)])
  }
}
