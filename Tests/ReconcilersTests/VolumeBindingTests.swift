import JSON
import Objects
import ReconcilerKit
import Testing

@testable import Reconcilers

@Suite struct `Binding of PersistentVolumeClaims` {
  private typealias Scene = StorageScene
  private let manual: JSONValue = ["storageClassName": "manual"]

  @Test func `a claim binds to the smallest volume that satisfies it`() {
    var offered = Scene()
    offered.create([
      Scene.volume("tiny", "500Mi"), Scene.volume("fitting", "2Gi"), Scene.volume("large", "5Gi"),
      Scene.volume("shared", "1Gi", ["accessModes": ["ReadWriteOnce", "ReadWriteMany"]]),
      Scene.volume("block", "1Gi", ["volumeMode": "Block"]),
      Scene.volume("other", "1Gi", ["storageClassName": "other"]),
      Scene.volume("promised", "9Gi", ["claimRef": ["namespace": "default", "name": "heir"]]),
      Scene.volume("used", "1Gi", ["claimRef": ["namespace": "default", "name": "c", "uid": "0"]]),
    ])
    let rows: [(name: String, spec: JSONValue, volume: String?)] = [
      ("c", [:], "fitting"),
      ("c", ["accessModes": ["ReadWriteMany"]], "shared"),
      ("c", ["volumeMode": "Block"], "block"),
      ("c", ["selector": ["matchLabels": ["disk": "large"]]], "large"),
      ("c", ["volumeName": "large"], "large"),
      ("heir", [:], "promised"),
      ("c", ["resources": ["requests": ["storage": "6Gi"]]], nil),
      ("c", ["volumeName": "tiny"], nil),
      ("c", ["volumeName": "promised"], nil),
      ("c", ["volumeName": "used"], nil),
    ]
    for row in rows {
      var scene = offered
      scene.create([Scene.claim(row.name, row.spec.setting(["storageClassName"], "manual"))])
      let bound = scene.volumes.filter { $0.phase == "Bound" }.map(\.name)
      #expect(bound == [row.volume].compactMap(\.self), "\(row.spec.text())")
      #expect(scene.claim(row.name)?.phase == (row.volume == nil ? "Pending" : "Bound"))
    }
  }

  @Test func `a pending claim gets one event, and another after that event expires`() {
    var start = Scene()
    start.create([
      Scene.storageClass(
        "csi", ["provisioner": "disks.example", "volumeBindingMode": "Immediate"]),
      Scene.storageClass("hasty", ["volumeBindingMode": "Immediate"]), Scene.volume("tiny", "1Mi"),
    ])
    let rows: [(spec: JSONValue, hasPod: Bool, reason: String, words: String)] = [
      ([:], false, "WaitForFirstConsumer", "first consumer"),
      (["storageClassName": ""], false, "FailedBinding", "no storage class is set"),
      (["storageClassName": "none"], false, "ProvisioningFailed", "\"none\" not found"),
      (["storageClassName": "csi"], false, "ExternalProvisioning", "disks.example"),
      (["storageClassName": "hasty"], false, "ProvisioningFailed", "WaitForFirstConsumer"),
      (["volumeName": "tiny"], false, "VolumeMismatch", "too small"),
      (["accessModes": ["ReadWriteMany"]], true, "ProvisioningFailed", "one node"),
      (["volumeMode": "Block"], true, "ProvisioningFailed", "Block"),
      (
        ["dataSource": ["kind": "PersistentVolumeClaim", "name": "old"]], true,
        "ProvisioningFailed", "dataSource"
      ),
    ]
    for row in rows {
      var scene = start
      scene.create([Scene.claim("data", row.spec)] + (row.hasPod ? [Scene.pod()] : []))
      for event in scene.world.store.objects(.event) { scene.delete(.event, event.meta.name) }
      #expect(scene.eventCount(row.reason, row.words) == 1, "\(row.words)")
      scene.edit(.persistentVolumeClaim, "data", ["metadata", "labels"], ["a": "b"])
      #expect(scene.eventCount(row.reason, row.words) == 1 && scene.disks.isEmpty, "\(row.words)")
    }
  }

  @Test func `a user's default StorageClass wins, also for an existing claim without a class`() {
    var scene = Scene()
    let path = ["metadata", "annotations"]
    let mark: JSONValue = ["storageclass.kubernetes.io/is-default-class": "true"]
    scene.create([Scene.claim("first")])
    scene.edit(.storageClass, "local-path", path, nil)
    scene.create([Scene.claim("early")])
    #expect(scene.claim("early")?.className == nil)
    scene.create([Scene.storageClass("own").setting(path, mark)])
    scene.edit(.storageClass, "local-path", path, mark)
    scene.create([Scene.claim("late")])
    let classes = ["first", "early", "late"].map { scene.claim($0)?.className }
    #expect(classes == ["local-path", "own", "own"])
  }

  @Test func `the built-in class is not overwritten, and is recreated after deletion`() {
    var scene = Scene()
    scene.edit(.storageClass, "local-path", ["provisioner"], "rancher.io/local-path")
    #expect(
      scene.object(.storageClass, "local-path")?.json["provisioner"] == "rancher.io/local-path")
    scene.delete(.storageClass, "local-path")
    #expect(scene.object(.storageClass, "local-path")?.json["provisioner"] == "keelson.dev/local")
  }

  @Test func `a static volume outlives its claim and is reused only after claimRef is cleared`() {
    for (policy, phase) in [("Retain", "Released"), ("Delete", "Failed"), ("Recycle", "Failed")] {
      var scene = Scene()
      let volume = Scene.volume("v", "1Gi", ["persistentVolumeReclaimPolicy": .string(policy)])
      scene.create([volume, Scene.claim("data", manual)])
      scene.delete(.persistentVolumeClaim, "data")
      scene.create([Scene.claim("data", manual)])
      #expect(scene.volumes.first?.phase == phase && scene.claim()?.phase == "Pending")
      scene.edit(.persistentVolume, "v", ["spec", "claimRef"], nil)
      #expect(scene.claim()?.phase == "Bound")
    }
  }

  @Test func `a claim is Lost when its volume is deleted and Bound when it returns`() {
    var scene = Scene()
    scene.create([Scene.volume("v"), Scene.claim("data", manual)])
    scene.delete(.persistentVolume, "v")
    #expect(scene.claim()?.phase == "Bound")
    scene.edit(.persistentVolume, "v", ["metadata", "finalizers"], nil)
    #expect(scene.claim()?.phase == "Lost" && scene.eventCount("ClaimLost") == 1)
    scene.create([Scene.volume("v")])
    #expect(scene.claim()?.phase == "Bound")
  }

  @Test func `a pod is scheduled where its volumes are available, or reports why not`() {
    let label: JSONValue = ["key": "kubernetes.io/hostname", "values": ["n2"]]
    let term: JSONValue = ["matchExpressions": [label.setting(["operator"], "In")]]
    let disk = Scene.volume(
      "v", "1Gi", ["nodeAffinity": ["required": ["nodeSelectorTerms": [term]]]])
    let late = Scene.storageClass("manual", ["provisioner": "kubernetes.io/no-provisioner"])
    let zoned = Scene.storageClass(
      "manual", ["allowedTopologies": [["matchLabelExpressions": [label]]]])
    let (claim, more) = (Scene.claim("data", manual), Scene.claim("more", manual))
    let single = Scene.claim("data", ["accessModes": ["ReadWriteOncePod"]])
    let none = "node(s) didn't find available persistent volumes to bind"
    let rows: [(before: [JSONValue], pod: JSONValue, place: String)] = [
      ([disk, claim], Scene.pod(), "n2"),
      ([late, disk, claim], Scene.pod(), "n2"),
      ([zoned, claim], Scene.pod(), "n2"),
      ([Scene.claim(), Scene.pod("first", on: "n1")], Scene.pod(), "n1"),
      ([], Scene.pod(), "0/2 nodes are available: persistentvolumeclaim \"data\" not found."),
      ([claim], Scene.pod(), "pod has unbound immediate PersistentVolumeClaims."),
      ([disk, claim], Scene.pod(on: "n1"), "didn't match PersistentVolume's node affinity"),
      ([zoned, claim], Scene.pod(on: "n1"), "1 " + none),
      ([late, disk, claim, more], Scene.pod(claims: ["data", "more"]), "2 " + none),
      ([single, Scene.pod("first")], Scene.pod(), "ReadWriteOncePod"),
      ([Scene.claim("p-v")], Scene.podWithEphemeralVolume("p"), "(pod is not owner)"),
    ]
    let start = Scene()
    for row in rows {
      var scene = start
      scene.create(row.before)
      scene.create([row.pod])
      let node = scene.placement() ?? ""
      #expect(node.contains(row.place))
    }
  }

  @Test func `a claim that cannot be provisioned binds to a volume created later`() {
    var scene = Scene()
    let shared: JSONValue = ["accessModes": ["ReadWriteMany"], "storageClassName": "late"]
    scene.create([Scene.storageClass("late"), Scene.claim("data", shared), Scene.pod()])
    #expect(scene.claim()?.selectedNode != nil && scene.claim()?.phase == "Pending")
    scene.create([Scene.volume("disk", "1Gi", shared)])
    #expect(scene.claim()?.volumeName == "disk" && scene.placement()?.hasPrefix("n") == true)
  }

  @Test func `a pod preempts a lower-priority pod that uses its ReadWriteOncePod claim`() {
    var scene = Scene()
    scene.create([
      Scene.manifest(.priorityClass, "high", ["value": 100]),
      Scene.claim("data", ["accessModes": ["ReadWriteOncePod"]]), Scene.pod("low", on: "n1"),
      Scene.pod("bystander", claims: [], on: "n1"),
    ])
    scene.create([Scene.pod().setting(["spec", "priorityClassName"], "high")])
    let stay = ["low", "bystander"].map { scene.object(.pod, $0)?.meta.isBeingDeleted == false }
    #expect(stay == [false, true])
  }

  @Test func `node capacity stays reserved for a pod that waits for its volume`() {
    var scene = Scene()
    func withLargeCPURequest(_ pod: JSONValue) -> JSONValue {
      let model = podObject("", requests: ["cpu": "3"])
      return pod.setting(["spec", "containers"], model["spec"]?["containers"])
    }
    scene.forcedOutcome = .failed("not now")
    scene.create([Scene.claim(), withLargeCPURequest(Scene.pod(on: "n1"))])
    scene.create([withLargeCPURequest(Scene.pod("another", claims: [], on: "n1"))])
    scene.forcedOutcome = nil
    scene.runUntilIdle()
    #expect(scene.placement() == "n1")
  }
}
