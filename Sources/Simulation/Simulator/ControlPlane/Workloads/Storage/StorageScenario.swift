import Base
import JSON
import Objects
import ReconcilerKit
import Reconcilers

/// Three claims compete for two user-created volumes. Local volumes are also provisioned: one is
/// expanded, one is deleted while in use, and ephemeral ones follow their pods.
struct StorageScenario: WorkloadScenario {
  static let name = "storage"
  static let plantedBugs: [PlantedBug] = [.volumeBoundTwice]

  let reconcilers: [any Reconciler] = [
    VolumeBinder(), LocalProvisioner(), LocalStorageClassReconciler(), EphemeralClaimReconciler(),
    StorageProtection(), ReplicaSetReconciler(),
  ]
  let checkers: [any HistoryChecker] = [StorageChecker()]
  let milestones = [
    RequiredEvent("a volume is released") {
      $0.new.map(CoreV1.PersistentVolume.init)?.status.phase == "Released"
    },
    RequiredEvent("a volume grows") {
      $0.new.map(CoreV1.PersistentVolume.init)?.spec.capacity["storage"]?.description == "2Gi"
    },
  ]
  private(set) var actions: [UserAction] = []
  /// Whether the data of the deleted claim must stay on its node.
  private let retains: Bool

  init(random: inout PRNG, plan: inout ControlPlaneFaultPlan) {
    retains = random.oneIn(2)
    let (kept, brief) = (Self.claimKey("kept"), Self.claimKey("brief"))
    let policy: JSONValue = [
      "provisioner": .string(LocalProvisioner.identity),
      "volumeBindingMode": "WaitForFirstConsumer", "reclaimPolicy": retains ? "Retain" : "Delete",
    ]
    actions = [
      .create(ObjectKey(.storageClass, name: "brief"), policy),
      .create(kept, Self.claimSpec(class: nil)), .create(brief, Self.claimSpec(class: "brief")),
      Self.createReplicaSet(2, "kept", ["persistentVolumeClaim": ["claimName": "kept"]]),
      Self.createReplicaSet(1, "brief", ["persistentVolumeClaim": ["claimName": "brief"]]),
      Self.createReplicaSet(
        1, "scratch", ["ephemeral": ["volumeClaimTemplate": Self.claimSpec(class: nil)]]),
    ]
    actions += ["a", "b", "c"].map { .create(Self.claimKey($0), Self.claimSpec(class: "manual")) }
    actions += ["x", "y"].map(Self.createVolume)
    actions.shuffle(using: &random)
    var changes: [UserAction] = [
      .edit(kept, as: CoreV1.PersistentVolumeClaim.self) {
        $0.spec.resources.requests["storage"] = Quantity("2Gi")
      }, .delete(brief), .delete(.inDefault(.replicaSet, "brief")), .deleteAnyPod(),
      .deleteAnyPod(),
    ]
    changes.shuffle(using: &random)
    let binding = UserAction.wait(until: "the claims are bound") { view in
      [kept, brief].allSatisfy {
        view[$0].map(CoreV1.PersistentVolumeClaim.init)?.status.phase == "Bound"
      }
    }
    actions += [.deleteAnyPod(), binding] + changes
  }

  func endStateDifferences(in cluster: SimulatedControlPlane) -> [String] {
    let view = cluster.view
    func objectSummaries(_ kind: Kind, sizeIn member: String) -> [String] {
      view.objects(kind).map {
        let size = $0.json[member]?["capacity"]?["storage"]?.string ?? "-"
        let phase = $0.meta.isBeingDeleted ? "Terminating" : $0.json["status"]?["phase"]?.string
        return "\(phase ?? "") \(size)"
      }.sorted()
    }
    let bound = ["Bound 1Gi", "Bound 1Gi", "Bound 1Gi", "Bound 2Gi"]
    let local = view.objects(.persistentVolume).compactMap { volume in
      let bytes = CoreV1.PersistentVolume(volume).spec.capacity["storage"]?.value ?? 0
      return volume.meta.annotations["keelson.dev/node"].map {
        "\($0) \(volume.meta.name) \(bytes)"
      }
    }
    let onDisks = cluster.nodes.flatMap { node in
      node.volumes.map { "\(node.name) \($0.key) \($0.value)" }
    }
    let keys = view.objects(in: .nodes).count { $0.key.bytes.text.contains("/volumes/") }
    let pods = view.objects(.pod).map { $0.pod?.isReady == true ? "ready" : "not ready" }
    let comparisons: [(what: String, found: [String], expected: [String])] = [
      ("claims", objectSummaries(.persistentVolumeClaim, sizeIn: "status"), bound + ["Pending -"]),
      (
        "volumes", objectSummaries(.persistentVolume, sizeIn: "spec"),
        bound + (retains ? ["Released 1Gi"] : [])
      ),
      ("disks", onDisks.sorted(), local.sorted()),
      ("orders and reports", ["\(keys)"], ["\(2 * local.count)"]),
      ("pods", pods, ["ready", "ready", "ready"]),
    ]
    return comparisons.filter { $0.found != $0.expected }
      .map { "\($0.what): \($0.found) instead of \($0.expected)" }
  }

  // MARK: - Objects

  private static func claimKey(_ name: String) -> ObjectKey {
    .inDefault(.persistentVolumeClaim, name)
  }

  private static func claimSpec(class name: String?) -> JSONValue {
    var spec = CoreV1.PersistentVolumeClaimSpec { $0.accessModes = ["ReadWriteOnce"] }
    spec.resources.requests["storage"] = Quantity("1Gi")
    spec.storageClassName = name
    return ["spec": spec.value]
  }

  /// Creates a PersistentVolume. It has the storage class `manual`, so that claims without a class
  /// cannot bind it before the default class exists.
  private static func createVolume(_ name: String) -> UserAction {
    let spec: JSONValue = [
      "accessModes": ["ReadWriteOnce"], "capacity": ["storage": "1Gi"],
      "storageClassName": "manual", "hostPath": ["path": .string("/srv/\(name)")],
    ]
    return .create(ObjectKey(.persistentVolume, name: name), ["spec": spec])
  }

  private static func createReplicaSet(_ replicas: Int64, _ app: String, _ source: JSONValue)
    -> UserAction
  {
    var volume = CoreV1.Volume(value: source)
    volume.name = "data"
    var pod = template(app: app)
    pod.spec.containers[0].volumeMounts = [.init { ($0.name, $0.mountPath) = ("data", "/data") }]
    pod.spec.volumes = [volume]
    let spec: JSONValue = [
      "replicas": .number(replicas), "selector": ["matchLabels": ["app": .string(app)]],
      "template": pod.value,
    ]
    return .create(.inDefault(.replicaSet, app), ["spec": spec])
  }
}
