import Base
import JSON
import Objects
import ReconcilerKit

@testable import Reconcilers

/// A simulated cluster with two nodes, the scheduler and the storage reconcilers.
struct StorageScene {
  static let reconcilers: [any Reconciler] = [
    Scheduler(), LocalStorageClassReconciler(), VolumeBinder(), LocalProvisioner(),
    EphemeralClaimReconciler(),
    StorageProtection(), AttachDetachReconciler(), NodeStorageReconciler(),
  ]

  var world: World
  /// The sizes of the volumes on the nodes, by the key of the desired volume entry.
  private(set) var disks: [StoreKey: Int64] = [:]
  /// If set, nodes report this outcome for every desired volume and do not change their disks.
  var forcedOutcome: VolumeOperationResult?
  /// The nodes that ignore their desired volume entries.
  var unresponsiveNodes: Set<String> = []

  init(seed: UInt64 = 1) {
    let kinds: [Kind] = [.namespace, .persistentVolumeClaim, .pod]
    world = World(Self.reconcilers + [GarbageCollector(kinds: kinds)], seed: seed)
    world.create(["apiVersion": "v1", "kind": "Namespace", "metadata": ["name": "default"]])
    for name in ["n1", "n2"] {
      let node = nodeObject(name, labels: ["kubernetes.io/hostname": .string(name)])
      world.create(node)
      world.edit(Self.key(.node, name), ["spec", "taints"], nil)
      world.edit(Self.key(.node, name), ["status"], node["status"])
    }
    runUntilIdle()
  }

  // MARK: - Actions

  mutating func create(_ objects: [JSONValue]) {
    for object in objects { world.create(object) }
    runUntilIdle()
  }

  mutating func edit(_ kind: Kind, _ name: String, _ path: [String], _ value: JSONValue?) {
    world.edit(Self.key(kind, name), path, value)
    runUntilIdle()
  }

  mutating func delete(_ kind: Kind, _ name: String) {
    world.delete(Self.key(kind, name), DeleteOptions(gracePeriodSeconds: 0))
    runUntilIdle()
  }

  /// Writes a node's status report with the given `storage` field.
  mutating func report(_ node: String, storage: JSONValue = [:]) {
    let key = StoreKey.actualNode(node)
    let report = JSONObject([.init(name: "storage", value: storage)])
    world.apply(WriteStep([.put(key, report, from: world.store[key])]))
    runUntilIdle()
  }

  mutating func runUntilIdle() {
    var idleRevision: Int64
    repeat {
      world.runUntilIdle(nodes: false, stepsMax: 20_000)
      idleRevision = world.revision
      for entry in world.store.objects(in: .nodes) { respond(entry) }
    } while world.revision > idleRevision
  }

  private mutating func respond(_ entry: StoredObject) {
    guard case .desiredVolume(let node, let name) = entry.key, !unresponsiveNodes.contains(node)
    else {
      return
    }
    let bytes = entry.json["action"] == "use" ? 0 : entry.json["bytes"]?.int64
    if forcedOutcome == nil { disks[entry.key] = bytes }
    let outcome = forcedOutcome ?? (bytes == nil ? .deleted : .ready(path: "/volumes/\(name)"))
    let key = StoreKey.actualVolume(node: node, name: name)
    let report = outcome.makeReport(forRevision: entry.modRevision)
    guard world.store[key]?.json != report else { return }
    world.apply(WriteStep([.put(key, report, from: world.store[key])]))
  }

  // MARK: - Queries

  func object(_ kind: Kind, _ name: String) -> StoredObject? { world.store[Self.key(kind, name)] }

  func claim(_ name: String = "data") -> VolumeClaim? {
    VolumeClaim(object(.persistentVolumeClaim, name))
  }

  var volumes: [PersistentVolume] {
    world.store.objects(.persistentVolume).compactMap(PersistentVolume.init)
  }

  /// Returns the pod's node, or the reason why the pod is not scheduled.
  func placement(of name: String = "p") -> String? {
    let pod = object(.pod, name)
    return pod?.condition("PodScheduled")?["message"]?.string ?? pod?.pod?.node
  }

  /// Counts the events that have the given reason and whose message contains the given text.
  func eventCount(_ reason: String, _ substring: String = " ") -> Int {
    world.store.objects(.event).count {
      $0.json["reason"]?.string == reason && $0.json["message"]?.string?.contains(substring) == true
    }
  }

  // MARK: - Manifests

  static func key(_ kind: Kind, _ name: String) -> ObjectKey {
    ObjectKey(kind, namespace: kind.isNamespaced ? "default" : "", name: name)
  }

  static func claim(_ name: String = "data", _ spec: JSONValue = [:]) -> JSONValue {
    let defaults: JSONValue = [
      "accessModes": ["ReadWriteOnce"], "resources": ["requests": ["storage": "1Gi"]],
    ]
    return manifest(.persistentVolumeClaim, name, ["spec": merged(defaults, spec)])
  }

  /// Returns a volume of the class `manual` whose `disk` label is its name.
  static func volume(_ name: String, _ size: JSONValue = "1Gi", _ spec: JSONValue = [:])
    -> JSONValue
  {
    let defaults: JSONValue = [
      "accessModes": ["ReadWriteOnce"], "capacity": ["storage": size],
      "hostPath": ["path": "/srv"], "storageClassName": "manual",
    ]
    return manifest(.persistentVolume, name, ["spec": merged(defaults, spec)])
      .setting(["metadata", "labels"], ["disk": .string(name)])
  }

  static func storageClass(_ name: String, _ fields: JSONValue = [:]) -> JSONValue {
    let defaults: JSONValue = [
      "provisioner": "keelson.dev/local", "volumeBindingMode": "WaitForFirstConsumer",
    ]
    return manifest(.storageClass, name, merged(defaults, fields))
  }

  static func pod(_ name: String = "p", claims: [String] = ["data"], on node: String? = nil)
    -> JSONValue
  {
    let volumes = claims.map {
      ["name": .string($0), "persistentVolumeClaim": ["claimName": .string($0)]] as JSONValue
    }
    return podObject(name, spec: ["volumes": .array(volumes)])
      .setting(["spec", "nodeSelector"], node.map { ["kubernetes.io/hostname": .string($0)] })
  }

  /// Returns a pod with an ephemeral volume, whose claim will be named `<name>-v`.
  static func podWithEphemeralVolume(_ name: String) -> JSONValue {
    let template: JSONValue = ["spec": claim()["spec"] ?? .null]
    return podObject(
      name, spec: ["volumes": [["name": "v", "ephemeral": ["volumeClaimTemplate": template]]]])
  }

  static func manifest(_ kind: Kind, _ name: String, _ fields: JSONValue) -> JSONValue {
    let head: JSONValue = [
      "apiVersion": .string(kind.apiVersion), "kind": .string(kind.name),
      "metadata": kind.isNamespaced
        ? ["name": .string(name), "namespace": "default"] : ["name": .string(name)],
    ]
    return merged(head, fields)
  }

  private static func merged(_ base: JSONValue, _ overrides: JSONValue) -> JSONValue {
    (overrides.object?.members ?? []).reduce(base) { $0.setting([$1.name], $1.value) }
  }
}
