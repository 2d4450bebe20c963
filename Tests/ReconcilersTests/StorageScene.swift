import Base
import JSON
import Objects
import ReconcilerKit

@testable import Reconcilers

/// A world with two nodes, the scheduler and the reconcilers of storage.
struct StorageScene {
  static let reconcilers: [any Reconciler] = [
    Scheduler(), LocalClassReconciler(), VolumeBinder(), LocalProvisioner(), EphemeralClaims(),
    StorageProtection(), AttachDetach(), NodeStorage(),
  ]

  var world: World
  /// The sizes of the volumes that the nodes have, by their orders' keys.
  private(set) var disks: [StoreKey: Int64] = [:]
  /// The nodes answer this to every order, and do nothing.
  var excuse: VolumeOutcome?
  /// The nodes that do not respond to orders.
  var silentNodes: Set<String> = []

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
    settle()
  }

  // MARK: - Acting

  mutating func create(_ objects: [JSONValue]) {
    for object in objects { world.create(object) }
    settle()
  }

  mutating func edit(_ kind: Kind, _ name: String, _ path: [String], _ value: JSONValue?) {
    world.edit(Self.key(kind, name), path, value)
    settle()
  }

  mutating func delete(_ kind: Kind, _ name: String) {
    world.delete(Self.key(kind, name), DeleteOptions(graceSeconds: 0))
    settle()
  }

  /// Writes a node's report, with this member `storage`.
  mutating func report(_ node: String, storage: JSONValue = [:]) {
    let key = StoreKey.actualNode(node)
    let report = JSONObject([.init(name: "storage", value: storage)])
    world.apply(Step([.put(key, report, from: world.truth[key])]))
    settle()
  }

  mutating func settle() {
    var answered: Int64
    repeat {
      world.settle(nodes: false, stepsMax: 20_000)
      answered = world.revision
      for entry in world.truth.objects(in: .nodes) { answer(entry) }
    } while world.revision > answered
  }

  private mutating func answer(_ entry: StoredObject) {
    guard case .desiredVolume(let node, let name) = entry.key, !silentNodes.contains(node) else {
      return
    }
    let bytes = entry.json["action"] == "use" ? 0 : entry.json["bytes"]?.int64
    if excuse == nil { disks[entry.key] = bytes }
    let outcome = excuse ?? (bytes == nil ? .deleted : .ready(path: "/volumes/\(name)"))
    let key = StoreKey.actualVolume(node: node, name: name)
    let report = outcome.report(answering: entry.modRevision)
    guard world.truth[key]?.json != report else { return }
    world.apply(Step([.put(key, report, from: world.truth[key])]))
  }

  // MARK: - Looking

  func object(_ kind: Kind, _ name: String) -> StoredObject? { world.truth[Self.key(kind, name)] }

  func claim(_ name: String = "data") -> VolumeClaim? {
    VolumeClaim(object(.persistentVolumeClaim, name))
  }

  var volumes: [PersistentVolume] {
    world.truth.objects(.persistentVolume).compactMap(PersistentVolume.init)
  }

  /// Returns the pod's node, or else why it has none.
  func place(of name: String = "p") -> String? {
    let pod = object(.pod, name)
    return pod?.condition("PodScheduled")?["message"]?.string ?? pod?.pod?.node
  }

  /// Counts the events of this reason whose messages have these words.
  func events(_ reason: String, _ words: String = " ") -> Int {
    world.truth.objects(.event).count {
      $0.json["reason"]?.string == reason && $0.json["message"]?.string?.contains(words) == true
    }
  }

  // MARK: - Manifests

  static func key(_ kind: Kind, _ name: String) -> ObjectKey {
    ObjectKey(kind, namespace: kind.isNamespaced ? "default" : "", name: name)
  }

  static func claim(_ name: String = "data", _ spec: JSONValue = [:]) -> JSONValue {
    let usual: JSONValue = [
      "accessModes": ["ReadWriteOnce"], "resources": ["requests": ["storage": "1Gi"]],
    ]
    return manifest(.persistentVolumeClaim, name, ["spec": merged(usual, spec)])
  }

  /// The volume is of the class `manual`, and has its name as the label `disk`.
  static func volume(_ name: String, _ size: JSONValue = "1Gi", _ spec: JSONValue = [:])
    -> JSONValue
  {
    let usual: JSONValue = [
      "accessModes": ["ReadWriteOnce"], "capacity": ["storage": size],
      "hostPath": ["path": "/srv"], "storageClassName": "manual",
    ]
    return manifest(.persistentVolume, name, ["spec": merged(usual, spec)])
      .setting(["metadata", "labels"], ["disk": .string(name)])
  }

  static func storageClass(_ name: String, _ fields: JSONValue = [:]) -> JSONValue {
    let usual: JSONValue = [
      "provisioner": "keelson.dev/local", "volumeBindingMode": "WaitForFirstConsumer",
    ]
    return manifest(.storageClass, name, merged(usual, fields))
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

  /// The pod's claim is to be `<name>-v`.
  static func podWithOwnClaim(_ name: String) -> JSONValue {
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

  private static func merged(_ base: JSONValue, _ more: JSONValue) -> JSONValue {
    (more.object?.members ?? []).reduce(base) { $0.setting([$1.name], $1.value) }
  }
}
