import Base
import JSON
import Objects
import ReconcilerKit
import Registry
import Schemas

@testable import Reconcilers

/// The real reconcilers with one node, an external provisioner, an operator with a finalizer, and a
/// tool that recreates objects. It tracks which data each volume has.
struct UndoCluster {
  final class Author { var name = "" }

  var copy: InMemoryCluster
  var random: PRNG
  var hasTool = false
  /// The API user of the write that is in progress.
  let author = Author()
  /// The data in each volume, named after the volume that first had it, and the deleted volumes.
  private(set) var contents: [String: String] = [:]
  private(set) var erased: Set<String> = []
  /// The volumes that a claim was ever bound to. No other one has data.
  private(set) var used: Set<String> = []
  private var nodes = SimulatedNodeAgents(
    initial: ClusterView(), check: PodStartFailurePredictor { $0 != "bad" })

  static let namespace = ObjectKey(.namespace, name: "shop")

  init(seed: UInt64) {
    random = PRNG(seed: seed)
    copy = InMemoryCluster(
      of: ClusterView(), at: 1, registry: ObjectRegistry(writer: "test"), scheduling: .init(),
      context: PlanContext(now: WallTime(milliseconds: 1_790_000_000_000), random: random.fork()),
      writesMax: 100_000)
  }

  var view: ClusterView { copy.view }
  var database: Kind { view.types.customKinds[0] }

  func key(_ kind: Kind, _ name: String) -> ObjectKey {
    ObjectKey(kind, namespace: kind.isNamespaced ? "shop" : "", name: name)
  }

  mutating func write(_ object: JSONObject?, at key: ObjectKey, as user: String)
    throws(WriteRejection)
  {
    author.name = user
    defer { author.name = "" }
    try copy.write(object, at: key)
  }

  /// Creates an object or merges a patch into it. Rejections are ignored.
  mutating func patch(_ key: ObjectKey, _ patch: JSONValue, as user: String) {
    var named = AnyKind.Object(view[key]?.json ?? JSONObject())
    (named.metadata.name, named.metadata.namespace) = (key.name, key.namespace)
    try? write(JSONMergePatch.apply(patch, to: named.value).object, at: key, as: user)
  }

  mutating func install() {
    let status: JSONValue = [
      "allocatable": ["cpu": "8", "memory": "8Gi", "pods": "110"],
      "conditions": [["type": "Ready", "status": "True"]],
    ]
    patch(key(.node, "n1"), ["status": status], as: "admin")
    patch(key(.node, "n1"), ["spec": ["taints": .null]], as: "admin")
    patch(key(.storageClass, "external"), ["provisioner": "example.com/disk"], as: "admin")
    patch(
      key(.storageClass, "local"),
      [
        "provisioner": .string(LocalProvisioner.identity),
        "volumeBindingMode": "WaitForFirstConsumer",
      ], as: "admin")
    let schema: JSONValue = ["type": "object", "x-kubernetes-preserve-unknown-fields": true]
    let definition: JSONValue = [
      "group": "example.com", "scope": "Namespaced",
      "names": ["kind": "Database", "plural": "databases"],
      "versions": [
        ["name": "v1", "served": true, "storage": true, "schema": ["openAPIV3Schema": schema]]
      ],
    ]
    patch(
      key(.customResourceDefinition, "databases.example.com"), ["spec": definition], as: "admin")
    copy.runUntilIdle()
  }

  static func claimSpec(_ storageClass: JSONValue) -> JSONValue {
    [
      "accessModes": ["ReadWriteOnce"], "resources": ["requests": ["storage": "1Gi"]],
      "storageClassName": storageClass,
    ]
  }

  /// Runs a random selection of components.
  mutating func step() {
    for _ in 0..<random.randomBelow(4) { runComponent(random.randomBelow(5)) }
  }

  mutating func runUntilStable() {
    var revision: Int64 = 0
    while exchange(&revision, with: copy.revision) != copy.revision {
      for component in 0..<5 { runComponent(component) }
    }
  }

  private mutating func runComponent(_ component: Int) {
    used.formUnion(
      view.objects(.persistentVolumeClaim).map { CoreV1.PersistentVolumeClaim($0).spec.volumeName })
    switch component {
    case 0: runControllers()
    case 1: runNode()
    case 2: runProvisioner()
    case 3: runOperator()
    default:
      for key in [Self.namespace, key(.configMap, "settings")] where hasTool && view[key] == nil {
        patch(key, [:], as: "system:serviceaccount:tools:sync")
      }
    }
  }

  /// Runs the controllers, and adds the status that a controller writes after a rejected step,
  /// which `InMemoryCluster` omits.
  private mutating func runControllers() {
    copy.runUntilIdle()
    for set in view.objects(.statefulSet) + view.objects(.replicaSet)
    where copy.rejections.keys.contains(where: { $0.key == .key(set.key) }) {
      var context = PlanContext(now: copy.now, random: PRNG(seed: 1))
      let controller: any Reconciler =
        set.objectKey?.kind == .statefulSet ? StatefulSetReconciler() : ReplicaSetReconciler()
      let plan = controller.reportRejection(
        .failed("refused"), of: .key(set.key), in: view, context: &context)
      for var step in plan.steps {
        step.event = nil
        guard
          let transaction = try? copy.registry.transaction(for: step, in: view, context: &context)
        else { continue }
        copy.commit(transaction, by: controller.name)
      }
    }
  }

  private mutating func runNode() {
    let entries = view.entries(ofNode: "n1")
    for entry in entries {
      guard case .desiredVolume(_, let name) = entry.key else { continue }
      switch DesiredVolumeState(entry.json) {
      case .create: contents[name] = name
      case .recover(_, let source, _): contents[name] = contents[source]
      case .delete, .softDelete: erased.insert(name)
      default: break
      }
    }
    nodes.simulateAgentWrites(on: Set((entries + view.objects(.pod)).map(\.key)), in: &copy)
  }

  private mutating func runProvisioner() {
    let user = "system:serviceaccount:storage:provisioner"
    for claim in view.objects(.persistentVolumeClaim).map({ CoreV1.PersistentVolumeClaim($0) })
    where claim.spec.storageClassName == "external" && claim.spec.volumeName.isEmpty {
      let name = "disk-" + claim.metadata.uid.prefix(8)
      guard contents.updateValue(name, forKey: name) == nil else { continue }
      let spec: JSONValue = [
        "accessModes": ["ReadWriteOnce"], "capacity": ["storage": "1Gi"],
        "hostPath": ["path": "/d"],
        "storageClassName": "external", "persistentVolumeReclaimPolicy": "Delete",
        "claimRef": [
          "namespace": "shop", "name": .string(claim.metadata.name),
          "uid": .string(claim.metadata.uid),
        ],
      ]
      let metadata: JSONValue = [
        "annotations": ["pv.kubernetes.io/provisioned-by": "example.com/disk"]
      ]
      patch(key(.persistentVolume, name), ["metadata": metadata, "spec": spec], as: user)
    }
    for volume in view.objects(.persistentVolume).compactMap(PersistentVolume.init)
    where volume.className == "external" && volume.phase == "Released"
      && volume.reclaimPolicy == "Delete"
    {
      erased.insert(volume.name)
      try? write(nil, at: key(.persistentVolume, volume.name), as: user)
    }
  }

  /// Only the claim of the database `owning` has an owner reference.
  private mutating func runOperator() {
    let user = "system:serviceaccount:operators:databases"
    for meta in view.objects(database).map(\.meta) {
      let (databaseKey, claim) = (key(database, meta.name), key(.persistentVolumeClaim, meta.name))
      if meta.isBeingDeleted {
        try? write(nil, at: claim, as: user)
        patch(databaseKey, ["metadata": ["finalizers": .null]], as: user)
      } else if meta.finalizers.isEmpty {
        patch(databaseKey, ["metadata": ["finalizers": ["example.com/data"]]], as: user)
      } else if view[claim] == nil {
        let owner: JSONValue = [
          "apiVersion": "example.com/v1", "kind": "Database", "name": "owning",
          "uid": .string(meta.uid),
        ]
        let metadata: JSONValue = ["ownerReferences": meta.name == "owning" ? [owner] : []]
        patch(claim, ["metadata": metadata, "spec": Self.claimSpec("external")], as: user)
      }
    }
  }
}
