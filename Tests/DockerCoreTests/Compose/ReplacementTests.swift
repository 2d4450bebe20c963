import Base
import DockerCore
import JSON
import KubeClientCore
import Testing

private func inventory(_ objects: [JSONValue]) -> ProjectInventory {
  var inventory = ProjectInventory(project: "shop")
  for collection in inventory.collections {
    inventory.addObjects(objects.filter { $0["kind"]?.string == collection.kind }, of: collection)
  }
  return inventory
}

private func project(restart: String) throws -> (ProjectTranslation, workload: JSONValue) {
  var translation = ProjectTranslation(
    try ProjectFixture(web: "restart: \(restart)", "scale: 2").project())
  translation.node = ComposeProjectNode(["metadata": ["name": "n1"]])
  let service = translation.project.services[0]
  return (
    translation, translation.workloadWithExecAndStopSettings(of: service, filesName: "files-1")
  )
}

@Suite struct `An interrupted replacement of a workload` {
  private func placeholder(of workload: JSONValue) throws -> JSONValue {
    try #require(inventory([workload]).workloads.first?.placeholderWithCopy)
  }

  @Test(arguments: ["'no'", "always"])
  func `an interrupted replacement leaves a stopped service that keeps its files`(restart: String)
    throws
  {
    let (translation, workload) = try project(restart: restart)
    let after = inventory([try placeholder(of: workload)])
    let found = try #require(after.workloads.first)
    #expect(found.isStopped && found.replicas == 2)
    #expect(
      found.retainedFilesName(keptFor: translation.project.services[0], in: translation)
        == "files-1")
    #expect(after.staleObjects(for: translation, recreating: false) == [found.objectReference])
    #expect(found.startWrite.method == "POST")
    #expect(found.startWrite.body == workload)
  }

  @Test func `a workload saved in a placeholder pod is ignored once any workload exists`() throws {
    let pod = try placeholder(of: project(restart: "'no'").workload)
    let workloads = inventory([pod, try project(restart: "always").workload]).workloads
    #expect(workloads.map(\.objectReference.kind) == ["Deployment"])
    #expect(workloads.first?.isActive == true)
  }

  @Test(
    arguments: [
      ["kind": "Secret", "apiVersion": "v1"], ["metadata": ["namespace": "kube-system"]],
      ["metadata": ["name": "other"]],
    ] as [JSONValue])
  func `an unrelated object saved in a placeholder pod is ignored`(change: JSONValue) throws {
    let pod = try placeholder(of: project(restart: "'no'").workload)
    let key = "compose.keelson.dev/saved-workload"
    let copy = try JSONValue(parsing: Bytes(#require(pod.annotation(key)))).merging(change)
    let after = inventory([pod.merging(["metadata": ["annotations": [key: .string(copy.text())]]])])
    #expect(!after.containsObject(copy) && after.workloads.isEmpty)
  }
}

@Suite struct `The state of a Job with two replicas` {
  /// Each pod has an exit code, or nil while it runs.
  private func workload(restart: String = "'no'", exits: [Int?], condition: JSONValue = "None")
    throws -> ServiceWorkload
  {
    let job = try project(restart: restart).workload
      .merging(["status": ["conditions": [["type": condition, "status": "True"]]]])
    let pods = exits.enumerated().map { index, code in
      let state: JSONValue =
        code.map { ["terminated": ["exitCode": .integer($0)]] } ?? ["running": [:]]
      let phase: JSONValue = code.map { $0 == 0 ? "Succeeded" : "Failed" } ?? "Running"
      return job.at("spec", "template").merging([
        "kind": "Pod", "metadata": ["name": .string("web-\(index)"), "ownerReferences": [[:]]],
        "status": ["phase": phase, "containerStatuses": [["state": state]]],
      ])
    }
    return try #require(inventory([job] + pods).workloads.first)
  }

  @Test func `a Job is active until its controller has no more pods to create`() throws {
    for job in [try workload(exits: []), try workload(restart: "on-failure:2", exits: [0, 1])] {
      #expect(job.isActive && job.isStuck)
    }
    #expect(try !workload(exits: [0, 0]).isActive)
    #expect(try !workload(exits: [0, 1]).isActive)
    #expect(try !workload(exits: [], condition: "Complete").isActive)
    #expect(try !workload(exits: [0, nil]).isStuck)
  }

  @Test func `a Job has an exited replica only if no pod has replaced it`() throws {
    #expect(try workload(exits: [1, nil]).hasExitedReplica)
    #expect(try !workload(restart: "on-failure:2", exits: [1, nil, nil]).hasExitedReplica)
    #expect(try !workload(exits: [0, 0]).hasExitedReplica)
  }
}
