import DockerCore
import JSON
import KubeClientCore
import Testing

@Suite struct `Objects of a compose project` {
  private func workload(_ directory: ProjectFixture) throws -> JSONValue {
    let project = try directory.project()
    return ProjectTranslation(project).workload(of: project.services[0])
  }

  private func container(_ directory: ProjectFixture) throws -> JSONValue {
    try workload(directory)["spec"]?["template"]?["spec"]?["containers"]?[0] ?? .null
  }

  private func inventory(_ objects: [JSONValue]) -> ProjectInventory {
    var inventory = ProjectInventory(project: "shop")
    for collection in inventory.collections {
      inventory.addObjects(objects.filter { $0["kind"]?.string == collection.kind }, of: collection)
    }
    return inventory
  }

  @Test(arguments: [
    ("restart: unless-stopped", "Deployment"), ("expose: [80]", "Job"),
    ("command: migrate", "Job"), ("restart: no", "Job"), ("restart: on-failure:2", "Job"),
  ])
  func `only a restart policy keeps a service running`(key: String, kind: String) throws {
    #expect(try workload(ProjectFixture(web: key))["kind"]?.string == kind)
  }

  @Test func `with an empty entrypoint, the compose command becomes the container's command`()
    throws
  {
    let container = try container(
      ProjectFixture(web: "entrypoint: ''", #"command: a "b c" d\ e ''"#))
    #expect(container["command"] == ["a", "b c", "d e", ""])
  }

  @Test func `a resource limit does not imply a request`() throws {
    let resources = try container(ProjectFixture(web: "mem_limit: 1.5GB"))["resources"]
    #expect(resources == ["limits": ["memory": "1536Mi"], "requests": ["memory": "0"]])
  }

  @Test func `a service that becomes a Job loses its Deployment and its old alias`() throws {
    let old = ProjectTranslation(
      try ProjectFixture(web: "restart: always", "container_name: front").project())
    let new = ProjectTranslation(try ProjectFixture(web: "restart: no").project())
    let pod: JSONValue = [
      "kind": "Pod", "metadata": ["name": "a", "labels": [ComposeMetadata.service: "web"]],
    ]
    #expect(inventory(old.objects + [pod]).staleObjects(for: old, recreating: false) == [])
    let stale = inventory(old.objects + [pod]).staleObjects(for: new, recreating: false)
    #expect(stale.map(\.description) == ["Deployment shop/web", "Service shop/front"])
  }

  @Test(arguments: [(1, ["Deployment"]), (0, [])])
  func `a Deployment is replaced if it should have pods and has none`(scale: Int, stale: [String])
    throws
  {
    let same = ProjectTranslation(
      try ProjectFixture(web: "restart: always", "scale: \(scale)").project())
    #expect(inventory(same.objects).staleObjects(for: same, recreating: false).map(\.kind) == stale)
  }

  @Test func `a service of another profile is not an orphan`() throws {
    let old = try ProjectFixture("services: {a: {image: a}, b: {image: a}}").project()
    let new = try ProjectFixture("services: {a: {image: a, profiles: [debug]}}").project()
    #expect(
      Set(inventory(ProjectTranslation(old).objects).orphans(of: new).map(\.name)) == [
        "b", "shop-b-1",
      ])
  }

  @Test
  func `a ready pod of the previous configuration does not count as the service being healthy`()
    throws
  {
    let (old, new) = (ProjectFixture(web: "expose: [80]"), ProjectFixture(web: "expose: [81]"))
    let goal = try ServiceWaitCondition(
      .healthy, of: new.project().services[0], workload: workload(new))
    func progress(_ directory: ProjectFixture) throws -> ServiceWaitCondition.Progress {
      let status: JSONValue = ["containerStatuses": [["ready": true, "state": ["running": [:]]]]]
      let metadata = try workload(directory)["spec"]?["template"]?["metadata"] ?? .null
      return goal.progress([Container(pod: ["metadata": metadata, "status": status])])
    }
    #expect(try progress(old) == .waiting("no pod has been created"))
    #expect(try progress(new) == .reached("running"))
  }

  @Test func `a replica that has exited is not reported as healthy`() throws {
    let directory = ProjectFixture(web: "deploy: {replicas: 2}")
    let goal = try ServiceWaitCondition(
      .healthy, of: directory.project().services[0], workload: workload(directory))
    let metadata = try workload(directory)["spec"]?["template"]?["metadata"] ?? .null
    func container(_ phase: JSONValue, _ status: JSONValue) -> Container {
      Container(pod: [
        "metadata": metadata, "status": ["phase": phase, "containerStatuses": [status]],
      ])
    }
    let running = container("Running", ["ready": true, "state": ["running": [:]]])
    let exited = container("Succeeded", ["state": ["terminated": ["exitCode": 0]]])
    #expect(goal.progress([running, exited]) == .reached("exited (0) in 1 of 2 replicas"))
    #expect(goal.progress([exited, exited]) == .reached("exited (0)"))
  }
}
