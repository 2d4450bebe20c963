import Base
import DockerCore
import JSON
import KubeClientCore
import Testing

private func inventory(_ objects: JSONValue...) -> Inventory {
  var inventory = Inventory(project: "shop")
  for collection in inventory.collections {
    inventory.take(objects.filter { $0["kind"]?.string == collection.kind }, of: collection)
  }
  return inventory
}

private func project(restart: String) throws -> (Translation, workload: JSONValue) {
  var translation = Translation(try Folder(web: "restart: \(restart)", "scale: 2").project())
  translation.node = HostNode([
    "metadata": ["name": "n1"], "status": ["nodeInfo": ["kubeletVersion": "v1.36.2-0.1.13"]],
  ])
  let service = translation.project.services[0]
  return (translation, translation.controllableWorkload(of: service, filesName: "files-1"))
}

@Suite struct `An interrupted replacement of a workload` {
  private func placeholder(of workload: JSONValue) throws -> JSONValue {
    try #require(inventory(workload).workloads.first?.placeholderWithCopy)
  }

  @Test(arguments: ["'no'", "always"])
  func `leaves a stopped service that has its files`(restart: String) throws {
    let (translation, workload) = try project(restart: restart)
    let after = inventory(try placeholder(of: workload))
    let found = try #require(after.workloads.first)
    #expect(found.isStopped && found.replicas == 2)
    #expect(found.filesName(keptFor: translation.project.services[0], in: translation) == "files-1")
    #expect(after.stale(for: translation, recreating: false) == [found.address])
    #expect(found.starting.method == "POST")
    #expect(found.starting.body == workload)
  }

  @Test func `is over once a workload of any kind exists`() throws {
    let pod = try placeholder(of: project(restart: "'no'").workload)
    let workloads = inventory(pod, try project(restart: "always").workload).workloads
    #expect(workloads.map(\.address.kind) == ["Deployment"])
    #expect(workloads.first?.isActive == true)
  }

  @Test(
    arguments: [
      ["kind": "Secret", "apiVersion": "v1"], ["metadata": ["namespace": "kube-system"]],
      ["metadata": ["name": "other"]],
    ] as [JSONValue])
  func `is not assumed for the copy of another object`(change: JSONValue) throws {
    let pod = try placeholder(of: project(restart: "'no'").workload)
    let key = "compose.keelson.dev/saved-workload"
    let copy = try JSONValue(parsing: Bytes(#require(pod.annotation(key)))).merging(change)
    let after = inventory(pod.merging(["metadata": ["annotations": [key: .string(copy.text())]]]))
    #expect(!after.has(copy) && after.workloads.isEmpty)
  }
}

@Suite struct `The refusal of a service's pod` {
  private func event(_ uid: JSONValue, second: Int, _ message: JSONValue) -> JSONValue {
    [
      "involvedObject": ["uid": uid], "message": message,
      "lastTimestamp": .string("2026-01-01T00:00:0\(second)Z"),
    ]
  }

  @Test func `is the latest Event of this Job, and not of an earlier Job`() throws {
    let job = try project(restart: "'no'").workload.merging(["metadata": ["uid": "new"]])
    let workload = try #require(inventory(job).workloads.first)
    let earlier = event("old", second: 9, "stale")
    #expect(workload.podRefusal(events: [earlier]) == nil)
    let events = [event("new", second: 2, "quota"), earlier, event("new", second: 1, "policy")]
    #expect(workload.podRefusal(events: events) == "quota")
  }

  @Test func `is the condition of a Deployment, unless a pod is still terminating`() throws {
    let deployment = try project(restart: "always").workload.merging([
      "status": ["conditions": [["type": "ReplicaFailure", "message": "quota"]]]
    ])
    #expect(inventory(deployment).workloads.first?.podRefusal(events: []) == "quota")
    let pod: JSONValue = [
      "kind": "Pod",
      "metadata": ["name": "web-a", "labels": [Mark.service: "web"], "deletionTimestamp": "now"],
    ]
    #expect(inventory(deployment, pod).workloads.first?.podRefusal(events: []) == nil)
  }
}
