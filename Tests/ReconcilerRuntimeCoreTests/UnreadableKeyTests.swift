import Base
import EtcdAPI
import JSON
import Objects
import ReconcilerKit
import ReconcilerRuntimeCore
import Reconcilers
import Testing

@Suite struct `An unreadable key` {
  private let stage: Stage
  private static let tooDeep = Bytes(
    String(repeating: #"{"a":"#, count: 300) + "1" + String(repeating: "}", count: 300))

  init() throws { stage = try Stage.withNamespaces() }

  /// Damages a key under running reconcilers, and then restarts them.
  private func damage(
    _ key: @autoclosure () throws -> StoreKey, under reconcilers: [any Reconciler]
  )
    throws
  {
    let first = stage.start(reconcilers)
    stage.pass(.seconds(1))
    let damaged = try key()
    stage.store.put(damaged, Self.tooDeep)
    stage.pass(.seconds(1))
    #expect(first.notes.contains { $0.fields.contains(["key", damaged.bytes.text]) })
    first.send(.stop)
    _ = stage.start(reconcilers)
    stage.pass(.seconds(1))
  }

  @Test func `keeps its quota and its place on the node until it is deleted`() throws {
    try stage.create(.resourceQuota, "q", spec: ["hard": ["pods": "1", "cpu": "5"]])
    try stage.create(.pod, "p", spec: Stage.podSpec.setting("nodeName", "n1"))
    try damage(Stage.key(.pod, "p"), under: [QuotaReconciler(), Dispatcher()])
    func used() throws -> JSONValue? {
      try stage.object(.resourceQuota, "q").json["status"]?["used"]
    }
    #expect(try used() == ["pods": "1", "cpu": "1"])
    #expect(stage.pods().count == 1)
    #expect(stage.events("UnreadableObject").first?["involvedObject"]?["name"] == "p")
    stage.store.delete(Stage.key(.pod, "p"))
    stage.settle()
    #expect(try used() == ["pods": "0", "cpu": "0"])
    #expect(stage.pods().isEmpty)
  }

  @Test func `of a pod keeps its requests in the scheduler until it is deleted`() throws {
    func putNode(cpu: String) {
      let node = """
        {"metadata":{"name":"n1","uid":"n1"},"status":{"allocatable":{"cpu":"\(cpu)","pods":"9"},
        "conditions":[{"type":"Ready","status":"True"}]}}
        """
      stage.store.put(Stage.key(.node, "n1"), Bytes(node))
      stage.pass(.seconds(1))
    }
    try stage.create(.pod, "running", spec: Stage.podSpec.setting("nodeName", "n1"))
    _ = stage.start([Scheduler()])
    putNode(cpu: "1")
    stage.store.put(Stage.key(.pod, "running"), Self.tooDeep)
    try stage.create(.pod, "waiting", spec: Stage.podSpec)
    stage.pass(.seconds(1))
    #expect(try stage.object(.pod, "waiting").pod?.node == "")
    putNode(cpu: "1500m")
    #expect(try stage.object(.pod, "waiting").pod?.node == "")
    stage.store.delete(Stage.key(.pod, "running"))
    stage.pass(.seconds(1))
    #expect(try stage.object(.pod, "waiting").pod?.node == "n1")
  }

  @Test func `keeps its dependents until it is deleted`() throws {
    try stage.create(.replicaSet, "s", replicas: 2)
    try damage(Stage.key(.replicaSet, "s"), under: [ReplicaSetReconciler(), GarbageCollector()])
    #expect(stage.objects(.pod).count == 2)
    stage.store.delete(Stage.key(.replicaSet, "s"))
    stage.settle()
    #expect(stage.objects(.pod).isEmpty)
  }

  @Test func `is not replaced by its controller`() throws {
    try stage.create(.replicaSet, "s", replicas: 2)
    try damage(stage.objects(.pod)[0].key, under: [ReplicaSetReconciler()])
    #expect(stage.store.keys(under: "/registry/pods/").count == 2)
    #expect(stage.events("FailedCreate").count == 1)
  }

  @Test func `of a quota admits no pods`() throws {
    try damage(Stage.key(.resourceQuota, "q"), under: [ReplicaSetReconciler()])
    try stage.create(.replicaSet, "s", replicas: 1)
    stage.settle()
    #expect(stage.objects(.pod).isEmpty)
  }

  @Test func `protects the claim that it may use, and the volume bound to it`() throws {
    let (modes, size): (JSONValue, JSONValue) = (["ReadWriteOnce"], ["storage": "1Gi"])
    try stage.create(
      .persistentVolume, "v",
      spec: ["accessModes": modes, "capacity": size, "hostPath": ["path": "/v"]])
    try stage.create(
      .persistentVolumeClaim, "c", spec: ["accessModes": modes, "resources": ["requests": size]])
    try damage(Stage.key(.pod, "p"), under: [StorageProtection(), VolumeBinder()])
    try stage.write(.delete(stage.object(.persistentVolumeClaim, "c"), DeleteOptions()))
    stage.pass(.seconds(1))
    #expect(stage.has(Stage.key(.persistentVolumeClaim, "c")))
    stage.store.put(Stage.key(.persistentVolumeClaim, "c"), "not JSON")
    stage.pass(.seconds(1))
    #expect(try stage.object(.persistentVolume, "v").json["status"]?["phase"] == "Bound")
  }

  @Test func `of a NetworkPolicy stays enforced`() throws {
    try stage.create(.networkPolicy, "deny", spec: ["podSelector": [:]])
    try damage(Stage.key(.networkPolicy, "deny"), under: [NetworkPolicyReconciler()])
    #expect(stage.store.keys(under: "/network/policy/policies/").count == 1)
    #expect(stage.store.keys(under: "/network/policy/namespaces/").count == 3)
  }

  @Test func `of a Service stays routed`() throws {
    try stage.create(.service, "web", spec: ["ports": [["port": 80]]])
    try damage(Stage.key(.service, "web"), under: [NetworkReconciler()])
    #expect(stage.store.keys(under: "/network/services/").count == 1)
  }

  @Test func `of a desired pod is written again`() throws {
    try stage.create(.pod, "p", spec: Stage.podSpec.setting("nodeName", "n1"))
    try damage(
      .desiredPod(node: "n1", uid: stage.object(.pod, "p").meta.uid), under: [Dispatcher()])
    #expect(try stage.pods().map { try StoredObject(decoding: $0).meta.name } == ["p"])
  }

  @Test func `is removed with its namespace, also if that is already gone`() throws {
    let (key, namespace) = (Stage.key(.pod, "p"), Stage.key(.namespace, "team"))
    try damage(key, under: [NamespaceReconciler()])
    #expect(stage.has(key))
    try stage.write(.delete(stage.object(.namespace, "team"), DeleteOptions()))
    stage.pass(.seconds(1))
    #expect(!stage.has(key) && !stage.has(namespace))
    stage.store.put(key, Self.tooDeep)
    stage.pass(.seconds(1))
    #expect(!stage.has(key))
  }
}
