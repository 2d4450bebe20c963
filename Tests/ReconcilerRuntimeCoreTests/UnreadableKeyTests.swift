import Base
import EtcdAPI
import JSON
import Objects
import ReconcilerKit
import ReconcilerRuntimeCore
import Reconcilers
import Testing

@Suite struct `A store key whose value cannot be decoded` {
  private let harness: ComponentHarness
  private static let tooDeep = Bytes(
    String(repeating: #"{"a":"#, count: 300) + "1" + String(repeating: "}", count: 300))

  init() throws { harness = try ComponentHarness.withNamespaces() }

  /// Damages a key under running reconcilers, and then restarts them.
  private func damage(
    _ key: @autoclosure () throws -> StoreKey, under reconcilers: [any Reconciler]
  )
    throws
  {
    let first = harness.start(reconcilers)
    harness.advance(.seconds(1))
    let damaged = try key()
    harness.store.put(damaged, Self.tooDeep)
    harness.advance(.seconds(1))
    #expect(first.notes.contains { $0.fields.contains(["key", damaged.bytes.text]) })
    first.send(.stop)
    _ = harness.start(reconcilers)
    harness.advance(.seconds(1))
  }

  @Test func `an unreadable pod keeps its quota and node assignment until it is deleted`() throws {
    try harness.create(.resourceQuota, "q", spec: ["hard": ["pods": "1", "cpu": "5"]])
    try harness.create(.pod, "p", spec: ComponentHarness.podSpec.setting("nodeName", "n1"))
    try damage(ComponentHarness.key(.pod, "p"), under: [QuotaReconciler(), PodDispatcher()])
    func used() throws -> JSONValue? {
      try harness.object(.resourceQuota, "q").json["status"]?["used"]
    }
    #expect(try used() == ["pods": "1", "cpu": "1"])
    #expect(harness.pods().count == 1)
    #expect(harness.events("UnreadableObject").first?["involvedObject"]?["name"] == "p")
    harness.store.delete(ComponentHarness.key(.pod, "p"))
    harness.settle()
    #expect(try used() == ["pods": "0", "cpu": "0"])
    #expect(harness.pods().isEmpty)
  }

  @Test func `an unreadable pod keeps its requests in the scheduler until it is deleted`() throws {
    func putNode(cpu: String) {
      let node = """
        {"metadata":{"name":"n1","uid":"n1"},"status":{"allocatable":{"cpu":"\(cpu)","pods":"9"},
        "conditions":[{"type":"Ready","status":"True"}]}}
        """
      harness.store.put(ComponentHarness.key(.node, "n1"), Bytes(node))
      harness.advance(.seconds(1))
    }
    try harness.create(.pod, "running", spec: ComponentHarness.podSpec.setting("nodeName", "n1"))
    _ = harness.start([Scheduler()])
    putNode(cpu: "1")
    harness.store.put(ComponentHarness.key(.pod, "running"), Self.tooDeep)
    try harness.create(.pod, "waiting", spec: ComponentHarness.podSpec)
    harness.advance(.seconds(1))
    #expect(try harness.object(.pod, "waiting").pod?.node == "")
    putNode(cpu: "1500m")
    #expect(try harness.object(.pod, "waiting").pod?.node == "")
    harness.store.delete(ComponentHarness.key(.pod, "running"))
    harness.advance(.seconds(1))
    #expect(try harness.object(.pod, "waiting").pod?.node == "n1")
  }

  @Test func `an unreadable owner keeps its dependents until it is deleted`() throws {
    try harness.create(.replicaSet, "s", replicas: 2)
    try damage(
      ComponentHarness.key(.replicaSet, "s"), under: [ReplicaSetReconciler(), GarbageCollector()])
    #expect(harness.objects(.pod).count == 2)
    harness.store.delete(ComponentHarness.key(.replicaSet, "s"))
    harness.settle()
    #expect(harness.objects(.pod).isEmpty)
  }

  @Test func `an unreadable pod is not replaced by its controller`() throws {
    try harness.create(.replicaSet, "s", replicas: 2)
    try damage(harness.objects(.pod)[0].key, under: [ReplicaSetReconciler()])
    #expect(harness.store.keys(under: "/registry/pods/").count == 2)
    #expect(harness.events("FailedCreate").count == 1)
  }

  @Test func `an unreadable quota admits no pods`() throws {
    try damage(ComponentHarness.key(.resourceQuota, "q"), under: [ReplicaSetReconciler()])
    try harness.create(.replicaSet, "s", replicas: 1)
    harness.settle()
    #expect(harness.objects(.pod).isEmpty)
  }

  @Test func `an unreadable pod protects the claim that it may use, and the bound volume`() throws {
    let (modes, size): (JSONValue, JSONValue) = (["ReadWriteOnce"], ["storage": "1Gi"])
    try harness.create(
      .persistentVolume, "v",
      spec: ["accessModes": modes, "capacity": size, "hostPath": ["path": "/v"]])
    try harness.create(
      .persistentVolumeClaim, "c", spec: ["accessModes": modes, "resources": ["requests": size]])
    try damage(ComponentHarness.key(.pod, "p"), under: [StorageProtection(), VolumeBinder()])
    try harness.write(.delete(harness.object(.persistentVolumeClaim, "c"), DeleteOptions()))
    harness.advance(.seconds(1))
    #expect(harness.has(ComponentHarness.key(.persistentVolumeClaim, "c")))
    harness.store.put(ComponentHarness.key(.persistentVolumeClaim, "c"), "not JSON")
    harness.advance(.seconds(1))
    #expect(try harness.object(.persistentVolume, "v").json["status"]?["phase"] == "Bound")
  }

  @Test func `an unreadable NetworkPolicy stays enforced`() throws {
    try harness.create(.networkPolicy, "deny", spec: ["podSelector": [:]])
    try damage(ComponentHarness.key(.networkPolicy, "deny"), under: [NetworkPolicyReconciler()])
    #expect(harness.store.keys(under: "/network/policy/policies/").count == 1)
    #expect(harness.store.keys(under: "/network/policy/namespaces/").count == 3)
  }

  @Test func `an unreadable Service stays routed`() throws {
    try harness.create(.service, "web", spec: ["ports": [["port": 80]]])
    try damage(ComponentHarness.key(.service, "web"), under: [NetworkRecordReconciler()])
    #expect(harness.store.keys(under: "/network/services/").count == 1)
  }

  @Test func `a node's copy of a pod is written again if it is unreadable`() throws {
    try harness.create(.pod, "p", spec: ComponentHarness.podSpec.setting("nodeName", "n1"))
    try damage(
      .desiredPod(node: "n1", uid: harness.object(.pod, "p").meta.uid), under: [PodDispatcher()])
    #expect(try harness.pods().map { try StoredObject(decoding: $0).meta.name } == ["p"])
  }

  @Test func `an unreadable key is removed with its namespace, even if that is already deleted`()
    throws
  {
    let (key, namespace) = (
      ComponentHarness.key(.pod, "p"), ComponentHarness.key(.namespace, "team")
    )
    try damage(key, under: [NamespaceReconciler()])
    #expect(harness.has(key))
    try harness.write(.delete(harness.object(.namespace, "team"), DeleteOptions()))
    harness.advance(.seconds(1))
    #expect(!harness.has(key) && !harness.has(namespace))
    harness.store.put(key, Self.tooDeep)
    harness.advance(.seconds(1))
    #expect(!harness.has(key))
  }
}
