import DockerCore
import JSON
import KubeClientCore
import Testing

@Suite struct `Anonymous volumes of replicas` {
  private func server(replicas: Int, _ key: String = "") -> ProjectFixture {
    ProjectFixture(web: "restart: always", "scale: \(replicas)", key)
  }

  /// Returns the cluster's objects after `up`: the claims are seeded, and a pod runs.
  private func inventory(after translation: ProjectTranslation?) -> ProjectInventory {
    let seeded: JSONValue = ["metadata": ["annotations": [ComposeMetadata.seeded: "true"]]]
    var objects = (translation?.objects ?? []).map { JSONMergePatch.apply(seeded, to: $0) }
    let pod: JSONValue = [
      "kind": "Pod", "metadata": ["name": "web-a", "labels": [ComposeMetadata.service: "web"]],
      "status": ["containerStatuses": [["state": ["running": [:]]]]],
    ]
    if translation != nil { objects.append(pod) }
    var inventory = ProjectInventory(project: "shop")
    for collection in inventory.collections {
      inventory.addObjects(objects.filter { $0["kind"]?.string == collection.kind }, of: collection)
    }
    return inventory
  }

  private func up(_ directory: ProjectFixture, after old: ProjectTranslation? = nil) throws
    -> ProjectTranslation
  {
    var volumes = ImageSettingsResolver(
      ProjectTranslation(try directory.project()), in: inventory(after: old), recreates: false)
    try volumes.addMounts(["nginx": InspectedImageSettings(volumes: ["/data"])])
    return volumes.translation
  }

  private func container(_ translation: ProjectTranslation) -> JSONValue {
    translation.objects.last?.at("spec", "template", "spec", "containers")[0] ?? [:]
  }

  @Test(arguments: [
    ("always", "StatefulSet", "apps.kubernetes.io/pod-index"),
    ("on-failure:2", "Job", "batch.kubernetes.io/job-completion-index"),
  ])
  func `each replica mounts its own directory`(restart: String, kind: String, label: String) throws
  {
    let translation = try up(ProjectFixture(web: "restart: \(restart)", "scale: 2"))
    let workload = try #require(translation.objects.last)
    #expect(workload["kind"]?.string == kind)
    #expect(workload.at("spec", "completionMode").string == (kind == "Job" ? "Indexed" : nil))
    #expect(container(translation).at("volumeMounts")[0]?["subPathExpr"] == "$(KEELSON_REPLICA)")
    let source = container(translation).at("env")[0]?.at("valueFrom", "fieldRef", "fieldPath")
    #expect(source?.string == "metadata.labels['\(label)']")
  }

  @Test(arguments: ["", "volumes: [/data]"])
  func `scaling keeps the PVC and copies image files only for new replicas`(key: String) throws {
    let one = try up(server(replicas: 1, key))
    let three = try up(server(replicas: 3, key), after: one)
    #expect(container(one).at("volumeMounts")[0]?["subPath"] == "0")
    #expect(three.claims == one.claims)
    let service = three.project.services[0]
    let pod = three.volumeInitializationPod(
      of: service, for: inventory(after: one).uninitializedMounts(of: service))
    let arguments = pod.at("spec", "containers")[0]?.at("command").elements.dropFirst(4)
    #expect(arguments?.compactMap(\.string) == ["/data", "/.seed/0/1", "/data", "/.seed/0/2"])
    #expect(inventory(after: three).uninitializedMounts(of: service).isEmpty)
  }

  @Test func `a StatefulSet is replaced if it changes but not if it scales`() throws {
    let old = try up(server(replicas: 2))
    func stale(_ directory: ProjectFixture) throws -> [String] {
      inventory(after: old).staleObjects(for: try up(directory, after: old), recreating: false).map(
        \.kind)
    }
    #expect(try stale(server(replicas: 3)) == [])
    #expect(try stale(server(replicas: 2, "command: serve")) == ["StatefulSet"])
    #expect(try stale(server(replicas: 1)) == ["StatefulSet", "Service"])
  }

  @Test func `another service mounts the directory of the first replica`() throws {
    let directory = ProjectFixture(
      "services: {web: {image: nginx, scale: 2}, backup: {image: tar, volumes_from: [web]}}")
    #expect(container(try up(directory)).at("volumeMounts")[0]?["subPath"] == "0")
  }

  @Test func `a PVC from an older release keeps its layout and supports only one replica`() throws {
    let directory = server(replicas: 1, "volumes: [/data]")
    let old = ProjectTranslation(try directory.project())
    #expect(container(try up(directory, after: old)) == container(old))
    let rejection = #expect(throws: ComposeFinding.self) {
      try up(server(replicas: 2, "volumes: [/data]"), after: old)
    }
    #expect(rejection?.description.contains("supports only one replica") == true)
  }

  @Test(arguments: ["", "volumes: [/data]"])
  func `replicas that an older release created are left unchanged`(key: String) throws {
    let old = ProjectTranslation(try server(replicas: 2, key).project())
    #expect(try up(server(replicas: 2, key), after: old).objects == old.objects)
    #expect(throws: ComposeFinding.self) {
      try up(server(replicas: 2, "command: serve"), after: old)
    }
  }
}
