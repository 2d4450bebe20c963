import Base
import JSON
import Objects
import ReconcilerKit
import Reconcilers

/// A StatefulSet scales up, is updated with a partition, recovers from a broken template and scales
/// down.
struct StatefulSetScenario: RollingUpdateScenario {
  static let name = "statefulset"
  static let key = ObjectKey.inDefault(.statefulSet, "db")
  static let plantedBugs: [PlantedBug] = [.ordinalOutOfOrder]

  let actions: [UserAction]
  let checkers: [any HistoryChecker]
  private let lastImage: String
  private let lastOrdinals: Range<Int64>
  /// The ordinals whose claims are left at the end.
  private let lastClaims: Range<Int64>

  private static let claim: JSONValue = [
    "metadata": ["name": "data"],
    "spec": ["accessModes": ["ReadWriteOnce"], "resources": ["requests": ["storage": "1Gi"]]],
  ]

  var reconcilers: [any Reconciler] {
    BuiltInReconcilers.controllerManagerReconcilers().filter { $0.name == Self.name }
      + [LocalStorageClassReconciler(), VolumeBinder(), LocalProvisioner(), StorageProtection()]
  }

  init(random: inout PRNG, plan: inout ControlPlaneFaultPlan) {
    let isOrdered = random.randomBool(Probability(2, in: 3))
    let maxUnavailable = 1 + random.randomBelow(2)
    let start = Int64(random.randomBelow(2))
    let last = Int64(1 + random.randomBelow(3))
    func strategy(partition: Int64) -> JSONValue {
      [
        "rollingUpdate": [
          "partition": .number(partition), "maxUnavailable": .number(Int64(maxUnavailable)),
        ]
      ]
    }
    lastImage = "app:v\(1 + random.randomBelow(3))"
    lastOrdinals = start..<start + last
    // Only pods without a local volume can move to another node.
    let hasClaims = random.oneIn(2)
    let retains = random.oneIn(2)
    lastClaims = !hasClaims ? 0..<0 : retains ? start..<start + 3 : lastOrdinals
    checkers = [StatefulSetOrderChecker(isOrdered: isOrdered, maxUnavailable: maxUnavailable)]
    let initialActions: [UserAction] = [
      Self.createWorkload([
        "replicas": 2, "ordinals": ["start": .number(start)],
        "volumeClaimTemplates": hasClaims ? [Self.claim] : [],
        "persistentVolumeClaimRetentionPolicy": ["whenScaled": retains ? "Retain" : "Delete"],
        "podManagementPolicy": isOrdered ? "OrderedReady" : "Parallel",
        "updateStrategy": strategy(partition: 1),
      ]), .edit(Self.key, as: AppsV1.StatefulSet.self) { $0.spec.replicas = 3 },
      Self.waitForReadyPods(3), Self.rollOut(to: "app:v2"), .deleteAnyPod(),
      .edit(Self.key, as: AppsV1.StatefulSet.self) {
        $0.spec.updateStrategy = .init(value: strategy(partition: 0))
      },
    ]
    actions =
      initialActions + Self.rollOutBrokenTemplate(thenRollTo: lastImage) + [
        .edit(Self.key, as: AppsV1.StatefulSet.self) { $0.spec.replicas = last }
      ]
    // Pods are created and deleted one at a time, which is slow if controllers keep being killed.
    plan.convergenceTimeout = .seconds(600)
  }

  func endStateDifferences(in cluster: SimulatedControlPlane) -> [String] {
    let counters = ["replicas", "availableReplicas", "currentReplicas", "updatedReplicas"]
    let expectedClaims = lastClaims.map { "data-db-\($0)" }
    // A claim stays, without an owner, if its pod happened to be absent when the set shrank.
    let claims = cluster.view.objects(.persistentVolumeClaim).map(\.meta)
      .filter { expectedClaims.contains($0.name) || !$0.owners.isEmpty }.map(\.name)
    return EndStateDescription.differences(
      expected: lastOrdinals.map { "db-\($0) \(lastImage) ready=true" },
      found: cluster.view.objects(.pod).map {
        "\($0.meta.name) \($0.firstImage) ready=\($0.isServing)"
      }) + EndStateDescription.differences(expected: expectedClaims, found: claims)
      + differences(of: counters, from: lastOrdinals.count, in: cluster.view)
  }
}
