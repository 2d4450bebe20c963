import Base
import EtcdAPI
import JSON
import NodeAgentCore
import Objects
import ReconcilerKit
import ReconcilerRuntimeCore
import Testing
@testable import ClusterCore
@testable import Simulator

@Suite final class `Moving and copying volumes` {
  private let cluster: TestCluster
  /// The data on the nodes, as `NODE/VOLUME`.
  private var data: Set = ["h0/a", "h0/b"]
  /// Sees each effect first, and throws to make it fail.
  private var fault: (HostEffect) throws -> Void = { _ in }

  init() throws {
    cluster = try TestCluster(joining: [.node])
    for name in ["a", "b"] {
      add(.persistentVolumeClaim, name, in: "shop", spec: ["volumeName": name.json])
      let claim: JSONValue = ["namespace": "shop", "name": name.json, "uid": name.json]
      add(.persistentVolume, name, spec: ["claimRef": claim, "capacity": ["storage": "1Mi"]])
    }
    cluster.script = { [unowned self] in try perform($0, &$1) }
  }

  private func add(_ kind: Kind, _ name: String, in namespace: String = "", spec: JSONValue) {
    let metadata: JSONValue = [
      "name": name.json, "namespace": namespace.json, "uid": name.json,
      "annotations": ["keelson.dev/node": "h0"],
    ]
    cluster[object: ObjectKey(kind, namespace: namespace, name: name)] = [
      "metadata": metadata, "spec": spec,
    ]
  }

  private func perform(_ effect: HostEffect, _ state: inout HostState) throws -> Bool {
    try fault(effect)
    switch effect {
    case .store(.readObjects(let keys, let prefixes)):
      let entries =
        keys.compactMap { cluster.store[StoreKey.object($0).bytes] }
        + prefixes.map(RangeRequest.init(prefix:)).flatMap {
          cluster.store.range($0.key, $0.rangeEnd).kvs
        }
      state.store.objects = ClusterView(try entries.map { try StoredObject(decoding: $0) })
    case .recovery(.request(let action, let volume, _, let node)):
      if action == "install" { data.insert("\(node)/\(volume)") }
      if action == "discard" { data.remove("\(node)/\(volume)") }
      state.response = data.contains("\(node)/\(volume)") ? ["path": "/data"] : [:]
    case .recovery(.backUp(let volume, _, _)): state.recovery.copiedVolumes = [volume.name]
    default: return false
    }
    return true
  }

  private func move() throws -> HostStep {
    ClaimTransfer(id: "1", isConfirmed: true).move(
      try ClaimName.parse(["shop/a", "shop/b"]), to: "h1")
  }

  /// The nodes on which pods can use the two volumes.
  private func locations() throws -> [String?] {
    try cluster.run(.withStore(of: cluster.plan(), .readVolumes())).store.objects
      .objects(.persistentVolume).map(ProvisionedVolume.init).map {
        $0.transfer == nil ? $0.node : nil
      }
  }

  @Test func `a move stops the pods before it copies, and discards the old data`() throws {
    let key = ObjectKey(.pod, namespace: "shop", name: "db")
    let owner: JSONValue = [
      "apiVersion": "apps/v1", "kind": "StatefulSet", "name": "db", "uid": "u", "controller": true,
    ]
    cluster[object: key] = [
      "metadata": ["name": "db", "namespace": "shop", "uid": "p", "ownerReferences": [owner]],
      "spec": ["nodeName": "h0", "volumes": [["persistentVolumeClaim": ["claimName": "a"]]]],
    ]
    cluster.script = { [unowned self] effect, state in
      if case .recovery(.upload) = effect { #expect(cluster[object: key] == nil) }
      if case .sleep = effect { cluster.store.set(StoreKey.object(key).bytes, to: .none) }
      return try effect.name == "store.writeObjects" || perform(effect, &state)
    }
    try cluster.run(move())
    #expect(cluster.output.contains("deleting shop/db") && !cluster.output.contains("Warning"))
    #expect(try data == ["h1/a", "h1/b"] && locations() == ["h1", "h1"])
  }

  @Test func `after a failed copy, pods can use the old data again`() throws {
    fault = { if case .recovery(.upload) = $0 { throw CommandError("broken") } }
    #expect(try cluster.failure(of: move()).contains("broken"))
    #expect(try data == ["h0/a", "h0/b"] && locations() == ["h0", "h0"])
  }

  @Test(arguments: [true, false])
  func `a move waits for a slow agent as long as it is healthy`(isHealthy: Bool) throws {
    var waits = 0
    cluster.script = { [unowned self] effect, state in
      if case .recovery(.requestCopy) = effect { waits = 50 }
      if case .recovery(.upload) = effect { #expect(waits == 0) }
      if case .recovery(.checkAgent) = effect, waits == 20, !isHealthy {
        throw CommandError("hung")
      }
      guard case .recovery(.awaitResponse) = effect else { return try perform(effect, &state) }
      waits = max(0, waits - 1)
      state.recovery.isAwaitingAgent = waits > 0
      return true
    }
    if isHealthy {
      try cluster.run(move())
    } else {
      #expect(try cluster.failure(of: move()).contains("hung"))
    }
    #expect(try locations() == (isHealthy ? ["h1", "h1"] : ["h0", "h0"]))
  }

  @Test func `a repeated move reports the old data that a killed one has left`() throws {
    let start = cluster.world
    try cluster.run(move())
    let discard = cluster.effects.firstIndex {
      if case .recovery(.request("discard", _, _, _)) = $0 { true } else { false }
    }
    (cluster.world, data) = (start, ["h0/a", "h0/b"])
    let limit = try #require(discard)
    _ = try? cluster.run(move(), killedAfter: limit)
    try cluster.run(move())
    #expect(cluster.output.contains("data of shop/a stays in volumes/a on h0"))
    #expect(try data == ["h0/a", "h1/a", "h1/b"] && locations() == ["h1", "h1"])
  }

  @Test func `a backup waits for a busy node, and continues after a volume that fails`() throws {
    var errors: [any Error] = [CommandError("broken"), NodeBusyError("busy")]
    fault = { if case .recovery(.backUp) = $0, !errors.isEmpty { throw errors.removeFirst() } }
    let backup = VolumeBackup(stoppedNodes: [], reportsSteps: false)
    let index = try cluster.run(.withStore(of: cluster.plan(), backup.steps)).recovery.index
    #expect(index.volumes.map { "\($0.name) \($0.part)" } == ["b 2"])
    #expect(index.omittedClaims == ["shop/a"])
  }
}
