import Base
import JSON
import Objects
import ReconcilerKit
import Registry
import Schemas
import Testing

/// The registry copies the previous pod of a plan only to save work. The oracle is the same
/// registry without a previous pod.
@Suite struct `Creating several pods from one template` {
  private func pod(_ name: String, image: String = "web:1", isControlled: Bool = true)
    -> WriteIntent
  {
    let owner: JSONValue = [
      "apiVersion": "apps/v1", "kind": "ReplicaSet", "name": "web", "uid": "set",
      "controller": .bool(isControlled),
    ]
    let json: JSONValue = [
      "metadata": ["name": .string(name), "namespace": "default", "ownerReferences": [owner]],
      "spec": ["containers": [["name": "main", "image": .string(image)]]],
    ]
    return .create(.pod, json.members)
  }

  private func cluster() throws -> ClusterHistory {
    var cluster = ClusterHistory()
    cluster.registry.hasServiceAccounts = true
    cluster.context.manager = FieldManager(name: "controller", operation: .update, apiVersion: "")
    _ = try cluster.create(
      .serviceAccount, ["metadata": ["name": "default", "namespace": "default"]])
    return cluster
  }

  @Test(arguments: [true, false])
  func `replicas are stored as if each were created alone`(isControlled: Bool) throws {
    var (together, alone) = (try cluster(), try cluster())
    let pods = [
      ("web-bcdfg", "web:1"), ("web-24567", "web:1"), ("web-zzzzz", "web:1"),
      ("web-xxxxx", "web:2"), ("api-xxxxx", "web:2"),
    ]
    for (name, image) in pods {
      let intent = pod(name, image: image, isControlled: isControlled)
      alone.context = together.context
      alone.context.lastAdmittedPod = nil
      #expect(try together.commit(intent).writes == alone.commit(intent).writes, "\(name)")
    }
    #expect(Set(together.view.objects(.pod).map(\.meta.uid)).count == pods.count)
  }

  @Test(arguments: ["web-bcdf-", "web-BCDFG", "web-bc/fg", "web-bcdfg"])
  func `replicas are rejected as if each were created alone`(name: String) throws {
    var cluster = try cluster()
    try cluster.commit(pod("web-bcdfg"))
    let rejection = try #require(cluster.rejection(of: pod(name)))
    cluster.context.lastAdmittedPod = nil
    #expect(rejection == cluster.rejection(of: pod(name)))
  }

  @Test func `each replica is charged to the quota`() throws {
    var cluster = try cluster()
    let quota = try cluster.create(
      .resourceQuota,
      ["metadata": ["name": "all", "namespace": "default"], "spec": ["hard": ["pods": "2"]]])
    var counted = quota.json
    counted["status"] = ["hard": ["pods": "2"], "used": ["pods": "0"]]
    try cluster.commit(.updateStatus(from: quota, to: counted))
    try cluster.commit(pod("web-bbbbb"))
    try cluster.commit(pod("web-ccccc"))
    #expect("\(try #require(cluster.rejection(of: pod("web-ddddd"))))".contains("exceeded quota"))
  }
}
