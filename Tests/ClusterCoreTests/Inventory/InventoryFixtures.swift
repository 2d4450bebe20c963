import AddOnBundles
import Base
import EtcdAPI
import JSON
import KubeClientCore
import Objects
import ReconcilerKit
import ReconcilerRuntimeCore
import Testing

@testable import ClusterCore
@testable import Simulator

extension HostInventory.Item {
  static func image(_ name: String, digest: String = "sha256:1") -> Self {
    Self(.image, name, detail: digest)
  }
}

/// An API object that the inventory's decisions read.
struct InventoryObject {
  let key: ObjectKey
  let json: JSONValue

  init(
    _ kind: Kind, _ kindName: String, version: String = "v1", _ path: String,
    _ fields: JSONValue = [:]
  ) {
    let parts = path.split(byte: "/").map(String.init)
    let (namespace, name) = (parts.count > 1 ? parts[0] : nil, parts[parts.count - 1])
    key = ObjectKey(kind, namespace: namespace ?? "", name: name)
    json = APIObjectReference(version, kindName, namespace: namespace, name: name).makeObject(
      fields)
  }

  var stored: StoredObject {
    get throws {
      try StoredObject(
        decoding: KeyValue(key: StoreKey.object(key).bytes, value: Bytes(json.text())))
    }
  }

  /// A provisioned volume. `claim` is `NAMESPACE/NAME`.
  static func volume(_ name: String, on node: String, claim: String, phase: String = "Bound")
    -> Self
  {
    let parts = claim.split(byte: "/").map { JSONValue.string(String($0)) }
    return Self(
      .persistentVolume, "PersistentVolume", name,
      [
        "metadata": ["annotations": ["keelson.dev/node": .string(node)]],
        "spec": ["claimRef": ["namespace": parts[0], "name": parts[1]]],
        "status": ["phase": .string(phase)],
      ])
  }

  /// A volume whose move was interrupted.
  static func blockedVolume(_ name: String, on node: String, claim: String) throws -> Self {
    var blocked = ProvisionedVolume(try volume(name, on: node, claim: claim).stored)
    blocked.blockScheduling(for: "1")
    return Self(.persistentVolume, "PersistentVolume", name, .object(blocked.json))
  }

  static func claim(_ path: String, controller: String? = nil) -> Self {
    var metadata = owned(by: controller).object ?? JSONObject()
    metadata["uid"] = .string(path)
    return Self(
      .persistentVolumeClaim, "PersistentVolumeClaim", path, ["metadata": .object(metadata)])
  }

  static func pod(
    _ path: String, on node: String, claims: [String] = [], controller: String? = nil,
    phase: String = "Running"
  ) -> Self {
    let volumes = claims.map { claim -> JSONValue in
      ["name": .string(claim), "persistentVolumeClaim": ["claimName": .string(claim)]]
    }
    let spec: JSONValue = [
      "nodeName": .string(node), "containers": [["name": "c", "image": "i"]],
      "volumes": .array(volumes),
    ]
    return Self(
      .pod, "Pod", path,
      ["metadata": owned(by: controller), "spec": spec, "status": ["phase": .string(phase)]])
  }

  private static func owned(by kind: String?) -> JSONValue {
    guard let kind else { return [:] }
    let owner: JSONValue = [
      "apiVersion": "v1", "kind": .string(kind), "name": "o", "uid": "u", "controller": true,
    ]
    return ["ownerReferences": [owner]]
  }
}

/// A running cluster in which h0, h1 and h2 have all roles, and h3 and h4 are worker nodes. Of the
/// host agents' jobs, only the one that receives data runs, once for each sleep of a step.
final class InventoryCluster {
  private static let initial = Result {
    try TestCluster(joining: [.all, .all, .node, .node]).world
  }

  let cluster = TestCluster(emptyHosts: 0)
  /// Sees each effect first, like `TestCluster.script`.
  var script: (HostEffect, inout HostState) throws -> Bool = { _, _ in false }
  /// Changes the health report of a host, or removes it.
  var editReport: (String, inout HostHealth?) -> Void = { _, _ in }
  var runsRecipients = true
  private var sleeps = 0

  /// A step has kept waiting, although nothing changes any more.
  struct Stall: Error {}

  init(_ world: SimulatedCluster? = nil) throws {
    cluster.world = try world ?? Self.initial.get()
    cluster.script = { [unowned self] in try script($0, &$1) || perform($0, &$1) }
  }

  private func perform(_ effect: HostEffect, _ state: inout HostState) throws -> Bool {
    switch effect {
    case .sleep:
      sleeps += 1
      guard sleeps < 10 else { throw Stall() }
      for host in cluster.world.hosts.indices where runsRecipients && isMember(host) {
        let agent = try InventoryCluster(cluster.world)
        try agent.receive(on: host)
        cluster.world = agent.cluster.world
      }
    case .peer(.fetchHealth):
      _ = try cluster.world.perform(effect, on: 0, task: 0, &state)
      for name in state.reports.keys { editReport(name, &state.reports[name]) }
    case .data(.takeOverAddOn(let name, _)):
      try setAddOn(name, on: try state.files.requirePlan().hostName)
    case .data(.moveClaims(let claims, let node)):
      for claim in claims { addVolume(of: claim, on: node) }
    default: return false
    }
    return true
  }

  // MARK: - Steps

  func retirement(of host: Int, to node: String? = nil, on local: Int = 0) throws -> HostStep {
    var request = RetirementRequest("h\(host)", on: try cluster.plan(local))
    request.node = node
    return request.steps
  }

  func retire(_ host: Int, to node: String? = nil, killedAfter limit: Int = .max) throws {
    sleeps = 0
    try cluster.run(retirement(of: host, to: node), killedAfter: limit)
  }

  var receiveStep: HostStep {
    let records = cluster.store.records
    return HostStep.update { $0.memory.records = records }.then(HostRetirement.receiveData)
  }

  @discardableResult func receive(on host: Int, killedAfter limit: Int = .max) throws -> HostState {
    try cluster.run(receiveStep, on: host, killedAfter: limit)
  }

  // MARK: - State

  subscript(items host: Int) -> [HostInventory.Item] {
    get { cluster.world.hosts[host].disk.inventory }
    set { cluster.world.hosts[host].disk.inventory = newValue }
  }

  subscript(retirementOf host: Int) -> HostRetirement? {
    get { cluster.store.records.retirements[uid(host)] }
    set {
      cluster.store.set(Bytes(ClusterRecords.retirementsPrefix + uid(host)), to: newValue?.json)
    }
  }

  func uid(_ host: Int) -> String { cluster.world.hosts[host].record?.uid ?? "" }

  func isMember(_ host: Int) -> Bool { cluster.store.records.hostList["h\(host)"] != nil }

  func add(_ objects: InventoryObject...) {
    for object in objects { cluster[object: object.key] = object.json }
  }

  private func volumeName(of claim: String) -> String {
    "pvc-" + claim.split(byte: "/").joined(separator: "-")
  }

  func addVolume(of claim: String, on node: String) {
    add(.volume(volumeName(of: claim), on: node, claim: claim))
  }

  func node(of claim: String) -> String? {
    let volume = cluster[object: ObjectKey(.persistentVolume, name: volumeName(of: claim))]
    return volume?["metadata"]?["annotations"]?["keelson.dev/node"]?.string
  }

  func cordon(_ hosts: Int...) {
    for host in hosts { add(.init(.node, "Node", "h\(host)", ["spec": ["unschedulable": true]])) }
  }

  func isCordoned(_ host: Int) -> Bool {
    cluster[object: ObjectKey(.node, name: "h\(host)")]?["spec"]?["unschedulable"] == true
  }

  func setAddOn(_ name: String, on host: String, state: AddOnRecord.State = .enabled) throws {
    var record = AddOnRecord(try .named(name), host: host)
    record.state = state
    cluster.store.set(Bytes(AddOnRecord.keyPrefix.text + name), to: record.configMap)
  }

  func host(ofAddOn name: String) -> String? {
    let entry = cluster.store[Bytes(AddOnRecord.keyPrefix.text + name)]
    return AddOnRecord.all(in: entry.map { [$0] } ?? []).first?.host
  }

  /// Writes the installation file of an add-on.
  @discardableResult func install(_ name: String, on host: Int) throws -> AddOnHostFiles {
    let files = AddOnHostFiles(
      addOn: try .named(name), plan: try cluster.plan(host), directory: TestCluster.directory)
    cluster[file: files.installationFile, on: host] =
      AddOnInstallation(of: files.addOn, port: 9090, password: "p").encoded
    return files
  }

  // MARK: - The last step

  var dataEffects: [DataEffect] {
    cluster.effects.compactMap { if case .data(let effect) = $0 { effect } else { nil } }
  }

  var confirmation: String? {
    dataEffects.compactMap { if case .confirm(_, let text) = $0 { text } else { nil } }.first
  }

  var fetchedItems: [HostInventory.Item] {
    dataEffects.compactMap { if case .fetch(let item, _) = $0 { item } else { nil } }
  }

  var movedClaims: [[String]] {
    dataEffects.compactMap { if case .moveClaims(let claims, _) = $0 { claims } else { nil } }
  }
}
