import JSON
import Objects
import ReconcilerKit
import Testing

@testable import Reconcilers

@Suite struct `Provisioning of local volumes` {
  private typealias Scene = StorageScene
  private let request = ["spec", "resources", "requests", "storage"]

  /// Returns a scene with the claim `data`, which no pod uses any longer, and the name of its
  /// volume.
  private func provisioned() -> (Scene, String) {
    var scene = Scene()
    scene.create([Scene.claim(), Scene.pod(on: "n1")])
    scene.delete(.pod, "p")
    return (scene, scene.claim()?.volumeName ?? "")
  }

  @Test(arguments: 1...6 as ClosedRange<UInt64>)
  func `provisioning converges with stale caches and with a restart after every write`(seed: UInt64)
  {
    var scene = Scene(seed: seed)
    scene.world.restartsAfterEachWrite = seed % 2 == 0
    scene.create([
      Scene.pod(claims: ["data", "logs"]), Scene.pod("q"), Scene.claim(), Scene.claim("logs"),
      Scene.podWithEphemeralVolume("r"), Scene.volume("v"),
      Scene.claim("own", ["storageClassName": "manual"]),
    ])
    scene.edit(.persistentVolumeClaim, "data", request, "2Gi")
    for (pod, claim, size) in [
      ("p", "data", 2), ("q", "data", 2), ("p", "logs", 1), ("r", "r-v", 1),
    ] {
      let key = StoreKey.desiredVolume(
        node: scene.placement(of: pod) ?? "", name: scene.claim(claim)?.volumeName ?? "")
      #expect(scene.disks[key] == Int64(size) << 30)
    }
    #expect(scene.disks.count == 3 && scene.eventCount("ProvisioningSucceeded") == 3)
    for claim in ["data", "logs", "own"] { scene.delete(.persistentVolumeClaim, claim) }
    #expect(scene.disks.count == 3)
    for pod in ["p", "q", "r"] { scene.delete(.pod, pod) }
    #expect(scene.disks.isEmpty && scene.world.store.objects(in: .nodes).isEmpty)
    #expect(scene.volumes.map(\.phase) == ["Released"])
  }

  @Test func `data is deleted only with the policy Delete, and only after its claim is deleted`() {
    let (start, name) = provisioned()
    typealias Action = (inout Scene) -> Void
    func set(_ path: String..., to value: JSONValue?) -> Action {
      { $0.edit(.persistentVolume, name, path, value) }
    }
    let claim: Action = { $0.delete(.persistentVolumeClaim, "data") }
    let volume: Action = { $0.delete(.persistentVolume, name) }
    let retain = set("spec", "persistentVolumeReclaimPolicy", to: "Retain")
    let rows: [(acts: [Action], phase: String?, disks: Int)] = [
      ([claim], nil, 0),
      ([volume], "Bound", 1),
      ([volume, claim], nil, 0),
      ([retain, claim], "Released", 1),
      ([retain, claim, volume], nil, 1),
      ([retain, claim, set("spec", "persistentVolumeReclaimPolicy", to: "Delete")], nil, 0),
      ([set("status", "phase", to: "Released")], "Bound", 1),
      ([set("spec", "claimRef", to: nil)], "Bound", 1),
      ([volume, set("spec", "claimRef", "uid", to: "another")], "Released", 1),
      ([volume, set("metadata", "finalizers", to: nil)], nil, 1),
    ]
    for (number, row) in rows.enumerated() {
      var scene = start
      for act in row.acts { act(&scene) }
      #expect(scene.volumes.first?.phase == row.phase, "row \(number)")
      #expect(scene.disks.count == row.disks, "row \(number)")
      #expect(scene.world.store.objects(in: .nodes).isEmpty == (row.phase == nil), "row \(number)")
    }
  }

  @Test func `a volume records the namespace that owns its data`() throws {
    var scene = StorageScene()
    scene.create([StorageScene.claim(), StorageScene.pod()])
    let name = try #require(scene.claim()?.volumeName)
    func owner() -> String? {
      scene.object(.persistentVolume, name)?.meta.annotations["keelson.dev/volume-owner"]
    }
    let uid = try #require(scene.object(.namespace, "default")).meta.uid
    #expect(owner() == uid)
    let path = ["metadata", "annotations", "keelson.dev/volume-owner"]
    // An earlier release did not write the annotation.
    scene.edit(.persistentVolume, name, path, nil)
    #expect(owner() == uid)
    scene.edit(.namespace, "default", path, "earlier")
    #expect(owner() == "earlier")
  }

  @Test func `a claim's status shows the progress of its expansion`() {
    var (scene, _) = provisioned()
    scene.world.edit(Scene.key(.persistentVolumeClaim, "data"), request, "2Gi")
    let stages: [(excuse: VolumeOperationResult?, condition: String?, size: String)] = [
      (.failed("no room"), "Resizing", "1Gi"), (.awaitsRestart, "FileSystemResizePending", "1Gi"),
      (nil, nil, "2Gi"),
    ]
    for stage in stages {
      scene.forcedOutcome = stage.excuse
      scene.runUntilIdle()
      let status = scene.claim()?.object.json["status"]
      #expect(status?["conditions"]?.array?.first?["type"]?.string == stage.condition)
      #expect(status?["capacity"]?["storage"]?.string == stage.size)
      #expect(scene.volumes.first?.capacity.description == stage.size)
    }
    #expect(scene.eventCount("VolumeResizeFailed", "no room") == 1)
  }

  @Test func `a deleted node blocks neither a new volume nor a deletion`() {
    var (scene, _) = provisioned()
    scene.forcedOutcome = .failed("disk trouble")
    scene.delete(.persistentVolumeClaim, "data")
    scene.create([Scene.claim("next"), Scene.pod(claims: ["next"], on: "n1")])
    #expect(
      scene.eventCount("VolumeFailedDelete") == 1 && scene.eventCount("ProvisioningFailed") == 1)
    scene.delete(.node, "n1")
    #expect(scene.volumes.isEmpty && scene.claim("next")?.selectedNode == nil)
    // The node returns, and finds its desired volume entries.
    scene.forcedOutcome = nil
    scene.runUntilIdle()
    #expect(scene.disks.isEmpty && scene.world.store.objects(in: .nodes).isEmpty)
  }

  @Test func `a volume is created elsewhere if its node fails before the volume is ready`() throws {
    var scene = Scene()
    scene.forcedOutcome = .failed("not now")
    scene.create([Scene.claim(), Scene.pod()])
    let first = try #require(scene.claim()?.selectedNode)
    scene.edit(.node, first, ["status", "conditions"], [["type": "Ready", "status": "Unknown"]])
    #expect(scene.eventCount("ProvisioningFailed", "is not responding") == 0)
    let taint: JSONValue = ["key": "node.kubernetes.io/unreachable", "effect": "NoSchedule"]
    scene.edit(.node, first, ["spec", "taints"], [taint])
    scene.forcedOutcome = nil
    scene.runUntilIdle()
    #expect(scene.placement() == (first == "n1" ? "n2" : "n1") && scene.disks.count == 1)
  }

  @Test func `a pod gets a warning if its ephemeral claim is rejected`() {
    var scenario = NodeScenario()
    scenario.put(Scene.podWithEphemeralVolume("p"))
    var context = scenario.context
    let plan = EphemeralClaimReconciler().reportRejection(
      .badRequest("no"), of: .object(Scene.key(.pod, "p")), in: scenario.view, context: &context)
    #expect(plan.steps.first?.event?.message == "ephemeral volume v: create PVC p-v: no")
  }
}
