import DockerCore
import JSON
import KubeClientCore
import Testing

@Suite struct `Anonymous volumes of replicas` {
  private func server(replicas: Int, _ key: String = "") -> Folder {
    Folder(web: "restart: always", "scale: \(replicas)", key)
  }

  /// Returns the cluster's objects after `up`: the claims are seeded, and a pod runs.
  private func inventory(after translation: Translation?) -> Inventory {
    let seeded: JSONValue = ["metadata": ["annotations": [Mark.seeded: "true"]]]
    var objects = (translation?.objects ?? []).map { JSONMergePatch.apply(seeded, to: $0) }
    let pod: JSONValue = [
      "kind": "Pod", "metadata": ["name": "web-a", "labels": [Mark.service: "web"]],
      "status": ["containerStatuses": [["state": ["running": [:]]]]],
    ]
    if translation != nil { objects.append(pod) }
    var inventory = Inventory(project: "shop")
    for collection in inventory.collections {
      inventory.take(objects.filter { $0["kind"]?.string == collection.kind }, of: collection)
    }
    return inventory
  }

  private func up(_ folder: Folder, after old: Translation? = nil) throws -> Translation {
    var volumes = ImageVolumes(
      Translation(try folder.project()), in: inventory(after: old), recreates: false)
    try volumes.mount(["nginx": ImageReport(volumes: ["/data"])])
    return volumes.translation
  }

  private func container(_ translation: Translation) -> JSONValue {
    translation.objects.last?.at("spec", "template", "spec", "containers")[0] ?? [:]
  }

  @Test(arguments: [
    ("always", "StatefulSet", "apps.kubernetes.io/pod-index"),
    ("on-failure:2", "Job", "batch.kubernetes.io/job-completion-index"),
  ])
  func `each replica mounts its own directory`(restart: String, kind: String, label: String) throws
  {
    let translation = try up(Folder(web: "restart: \(restart)", "scale: 2"))
    let workload = try #require(translation.objects.last)
    #expect(workload["kind"]?.string == kind)
    #expect(workload.at("spec", "completionMode").string == (kind == "Job" ? "Indexed" : nil))
    #expect(container(translation).at("volumeMounts")[0]?["subPathExpr"] == "$(KEELSON_REPLICA)")
    let source = container(translation).at("env")[0]?.at("valueFrom", "fieldRef", "fieldPath")
    #expect(source?.string == "metadata.labels['\(label)']")
  }

  @Test(arguments: ["", "volumes: [/data]"])
  func `scaling keeps the claim and seeds only the new replicas`(key: String) throws {
    let one = try up(server(replicas: 1, key))
    let three = try up(server(replicas: 3, key), after: one)
    #expect(container(one).at("volumeMounts")[0]?["subPath"] == "0")
    #expect(three.claims == one.claims)
    let service = three.project.services[0]
    let pod = three.seedPod(of: service, for: inventory(after: one).unseededMounts(of: service))
    let arguments = pod.at("spec", "containers")[0]?.at("command").elements.dropFirst(4)
    #expect(arguments?.compactMap(\.string) == ["/data", "/.seed/0/1", "/data", "/.seed/0/2"])
    #expect(inventory(after: three).unseededMounts(of: service).isEmpty)
  }

  @Test func `a StatefulSet is replaced if it changes but not if it scales`() throws {
    let old = try up(server(replicas: 2))
    func stale(_ folder: Folder) throws -> [String] {
      inventory(after: old).stale(for: try up(folder, after: old), recreating: false).map(\.kind)
    }
    #expect(try stale(server(replicas: 3)) == [])
    #expect(try stale(server(replicas: 2, "command: serve")) == ["StatefulSet"])
    #expect(try stale(server(replicas: 1)) == ["StatefulSet", "Service"])
  }

  @Test func `another service mounts the directory of the first replica`() throws {
    let folder = Folder(
      "services: {web: {image: nginx, scale: 2}, backup: {image: tar, volumes_from: [web]}}")
    #expect(container(try up(folder)).at("volumeMounts")[0]?["subPath"] == "0")
  }

  @Test func `a claim of an older release keeps its layout and is not shared`() throws {
    let folder = server(replicas: 1, "volumes: [/data]")
    let old = Translation(try folder.project())
    #expect(container(try up(folder, after: old)) == container(old))
    let refusal = #expect(throws: Finding.self) {
      try up(server(replicas: 2, "volumes: [/data]"), after: old)
    }
    #expect(refusal?.description.contains("supports only one replica") == true)
  }

  @Test(arguments: ["", "volumes: [/data]"])
  func `replicas of an older release keep running`(key: String) throws {
    let old = Translation(try server(replicas: 2, key).project())
    #expect(try up(server(replicas: 2, key), after: old).objects == old.objects)
    #expect(throws: Finding.self) { try up(server(replicas: 2, "command: serve"), after: old) }
  }
}
