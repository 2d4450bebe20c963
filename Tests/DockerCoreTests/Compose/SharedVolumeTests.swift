import Base
import JSON
import KubeClientCore
import Testing

@testable import DockerCore

/// The claims and PersistentVolumes of a cluster, with the effects of its storage controllers.
private struct StorageModel {
  var claims: [JSONValue] = []
  var volumes: [JSONValue] = []
  private var count = 0

  var catalog: VolumeCatalog { VolumeCatalog(volumes: volumes, claims: claims) }

  static func translation(_ name: String, _ definition: String) throws -> ProjectTranslation {
    let file = "name: \(name)\nservices: {a: {image: a, volumes: ['v:/v']}}\n"
    return ProjectTranslation(try ProjectFixture(file + "volumes: {v: \(definition)}").project())
  }

  /// Returns the name of the PersistentVolume with the project's data.
  func data(of project: String) -> String? {
    claims.first { $0.namespace == project }.flatMap(catalog.source)?.name
  }

  @discardableResult
  mutating func up(_ project: String, _ definition: String) throws -> [ComposeFinding] {
    let translation = try Self.translation(project, definition)
    let plan = catalog.claimPlan(for: translation)
    for step in plan.steps {
      guard let claim = step.claim else { continue }
      count += 1
      let provisioned: JSONValue = [
        "metadata": ["name": .string("pvc-\(count)"), "annotations": ["keelson.dev/node": "n1"]],
        "spec": [
          "local": ["path": .string("/\(count)")], "persistentVolumeReclaimPolicy": "Delete",
          "claimRef": ["namespace": .string(project), "name": .string(claim.name)],
        ],
      ]
      let (volume, uid) = (step.volume ?? provisioned, JSONValue.string("\(count)"))
      volumes.append(volume.merging(["spec": ["claimRef": ["uid": uid]]]))
      claims.append(
        claim.merging(["metadata": ["uid": uid], "spec": ["volumeName": .string(volume.name)]]))
      if let write = step.sourceWrite(claimUID: "\(count)") { perform([write]) }
    }
    perform(catalog.namingWrites(for: translation))
    return plan.findings
  }

  /// Deletes a project's claims, with `compose down -v` or else with kubectl.
  mutating func remove(_ project: String, withCompose: Bool = true) {
    let removed = claims.filter { $0.namespace == project }.compactMap(APIObjectReference.init(of:))
    if withCompose { perform(catalog.releasePlan(for: removed).writes) }
    claims.removeAll { $0.namespace == project }
    let uids = claims.map(\.uid)
    volumes.removeAll {
      $0[at: "spec.persistentVolumeReclaimPolicy"] == "Delete"
        && !uids.contains($0[at: "spec.claimRef.uid"].plainText)
    }
  }

  private mutating func perform(_ writes: [APIWrite]) {
    for write in writes {
      guard
        let index = volumes.firstIndex(where: {
          write.path.splitOnce(at: "?").head == VolumeCatalog.reference(ofVolume: $0).path
        })
      else { continue }
      if write.method == "DELETE" {
        volumes.remove(at: index)
      } else {
        volumes[index] = volumes[index].merging(write.body)
      }
    }
  }
}

@Suite struct `Volumes of several compose projects` {
  @Test(arguments: 0..<20)
  func `all projects see one volume, which is deleted with the last of them`(seed: Int) throws {
    var (cluster, random) = (StorageModel(), PRNG(seed: UInt64(seed)))
    var (users, data): (Set<String>, String?) = ([], nil)
    for _ in 0..<30 {
      let project = "p\(random.next() % 3)"
      if random.next().isMultiple(of: 2) {
        #expect(try cluster.up(project, "{name: media}").isEmpty)
        data = users.isEmpty ? cluster.data(of: project) : data
        users.insert(project)
      } else {
        cluster.remove(project)
        users.remove(project)
      }
      #expect(users.allSatisfy { data != nil && cluster.data(of: $0) == data })
      #expect(cluster.volumes.isEmpty == users.isEmpty)
    }
  }

  @Test func `a shared volume survives the deletion of its first claim with kubectl`() throws {
    var cluster = StorageModel()
    try cluster.up("a", "{}")
    try cluster.up("b", "{name: a_v, external: true}")
    cluster.remove("a", withCompose: false)
    #expect(cluster.data(of: "b") == "pvc-1")
    cluster.remove("b")
    try cluster.up("a", "{}")
    #expect(cluster.data(of: "a") == "pvc-1")
  }

  @Test func `a claim that only names a shared volume neither finds nor deletes it`() throws {
    var cluster = StorageModel()
    try cluster.up("a", "{name: media}")
    let forged = cluster.claims[0].merging(["metadata": ["namespace": "b", "uid": "other"]])
    cluster.claims.append(forged)
    #expect(cluster.data(of: "b") == nil)
    let reference = try #require(APIObjectReference(of: forged))
    #expect(cluster.catalog.releasePlan(for: [reference]).writes.isEmpty)
  }

  @Test func `a second existing volume of a name is kept with a warning`() throws {
    var cluster = StorageModel()
    try cluster.up("a", "{name: media}")
    cluster.volumes[0][at: "metadata.annotations"][key: ComposeMetadata.volumeName] = .null
    try cluster.up("b", "{name: media}")
    #expect(try cluster.up("a", "{name: media}").map(\.isError) == [false])
    #expect([cluster.data(of: "a"), cluster.data(of: "b")] == ["pvc-1", "pvc-2"])
  }

  @Test(arguments: [
    ("type: nfs, o: 'addr=nas,soft', device: ':/a'", "nas", "soft"),
    ("type: nfs4, device: 'nas:/a'", "nas", "vers=4"),
    ("type: nfs4, o: 'nfsvers=4.1, addr=fd00::1', device: /a", "fd00::1", "nfsvers=4.1"),
  ])
  func `NFS options become a PersistentVolume`(options: String, server: String, option: String)
    throws
  {
    let volume = try StorageModel.translation("a", "{driver_opts: {\(options)}}").nfsVolumes[0]
    #expect(volume[at: "spec.nfs"] == ["server": .string(server), "path": "/a"])
    #expect(volume[at: "spec.mountOptions"] == [.string(option)])
  }

  private static let sharedTmpfs = """
    services:
      web: {image: a, scale: 2, tmpfs: /t, environment: [UNSET], volumes: ["v:/v"]}
    volumes: {v: {driver_opts: {type: tmpfs, device: tmpfs}}}
    """

  @Test func `a workload of an earlier release keeps its pod template`() throws {
    let project = try ProjectFixture(Self.sharedTmpfs).project()
    var earlier = ProjectTranslation(project)
    earlier.project.services[0].omitsOptionalAnnotations = true
    let workload = earlier.workload(of: earlier.project.services[0])
    #expect(!workload.hasOptionalPodAnnotations)
    #expect(earlier.volumeOptionWarnings.map(\.isError) == [false])
    var inventory = ProjectInventory(project: "shop")
    let jobs = try #require(inventory.collections.first { $0.kind == "Job" })
    inventory.addObjects([workload], of: jobs)
    for recreates in [false, true] {
      let resolved = ImageSettingsResolver(
        ProjectTranslation(project), in: inventory, recreates: recreates
      ).translation
      #expect((resolved.workload(of: resolved.project.services[0]) == workload) != recreates)
    }
  }
}

@Suite struct `Unrecoverable volumes` {
  @Test(arguments: ["keelson.dev/local", "csi.example.com", nil], ["Delete", "Retain", nil])
  func `only another provisioner deletes data at once`(provisioner: String?, policy: String?) {
    let name = provisioner.map(JSONValue.string) ?? .null
    let claim: JSONValue = [
      "metadata": [
        "name": "v", "namespace": "a", "uid": "1",
        "annotations": ["volume.kubernetes.io/storage-provisioner": name],
      ],
      "spec": ["volumeName": "pv"], "status": ["phase": "Bound"],
    ]
    // Without a policy, the user cannot read the volume.
    let volume: JSONValue? = policy.map {
      [
        "metadata": ["name": "pv", "annotations": ["pv.kubernetes.io/provisioned-by": name]],
        "spec": ["claimRef": ["uid": "1"], "persistentVolumeReclaimPolicy": .string($0)],
      ]
    }
    let lost = VolumeCatalog(volumes: volume.map { [$0] } ?? [], claims: [claim])
      .unrecoverableClaims(among: [VolumeCatalog.claimReference("a", "v")])
    #expect(lost == (provisioner == "csi.example.com" && policy != "Retain" ? ["PVC a/v"] : []))
  }
}
