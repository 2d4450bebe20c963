import Base
import JSON
import Objects
import ReconcilerKit
import Registry
import Testing

@testable import Reconcilers

@Suite struct `StatefulSet controller` {
  private let controller = StatefulSetReconciler()
  private let parallel: JSONValue = ["podManagementPolicy": "Parallel"]

  /// Each row maps the pods of a set with three replicas to the expected pod changes, in the
  /// notation of `SetScene`.
  private func expect(_ spec: JSONValue, _ rows: KeyValuePairs<String, String>) {
    for (pods, expectedChanges) in rows {
      let found = SetScene(controller, spec: spec.setting(["replicas"], 3), pods: pods).podChanges
      #expect(found == expectedChanges, "\(pods) with \(spec.text())")
    }
  }

  @Test func `pods start in ascending order and stop in descending order`() {
    expect(
      [:],
      [
        "": "+0c", "0c?": "", "0c+": "+1c", "0c~": "", "0c+ 2c+": "+1c", "0c- 1c+": "",
        "0cx": "-0c",
        "0c+ 1c+ 2c+ 3c+ 4c+": "-4c", "0c+ 1c+ 2c+ 3c+ 4c~": "", "0c- 1c+ 2c+ 3c+": "",
        "0c+ 1c+ 2c+ 3c+ 4c-": "-4c", "0c+ 1c+ 2c+ 3c- 4c-": "",
      ])
    expect(parallel, ["": "+0c +1c +2c", "0c- 1c~ 3c- 4c-": "+2c -4c -3c"])
    expect(["ordinals": ["start": 2]], ["0c+": "+2c", "0c+ 1c+ 2c+ 3c+ 4c+": "-1c"])
    expect(["minReadySeconds": 10], ["0c!": "", "0c+": "+1c", "0a+ 1a+ 2c!": ""])
  }

  @Test func `a terminating StatefulSet only counts its pods`() throws {
    let scene = SetScene(controller, spec: ["replicas": 3], pods: "0c+ 1c~")
    let since = SetScene.time(secondsAgo: 1)
    let terminating = JSONValue.object(scene.set.json).setting(
      ["metadata", "deletionTimestamp"], since)
    var context = PlanContext(now: SetScene.now, random: PRNG(seed: 1))
    let intents = controller.plan(for: .of(terminating), in: scene.view, context: &context)
      .steps.flatMap(\.intents)
    guard intents.count == 1, case .updateStatus(_, let written) = intents[0] else {
      Issue.record("\(intents)")
      return
    }
    #expect(written["status"]?["replicas"] == 2 && written["status"]?["readyReplicas"] == 1)
  }

  @Test func `an update proceeds in descending order within partition and maxUnavailable`() {
    expect(
      [:],
      [
        "0a+ 1a+ 2a+": "-2a", "0a+ 1a+ 2a~": "", "0a+ 1a+": "+2c", "0a+ 1a+ 2c?": "",
        "0a+ 1a+ 2c+": "-1a", "0a- 1a+ 2a+": "", "0a+ 1a+ 2a+ 3a+": "-3a",
      ])
    expect(parallel, ["0a- 1a- 2a-": "-2a", "0a- 1a+ 2c+": "-1a", "0a+ 1a+": "+2c"])
    expect(
      SetScene.rolling(["partition": 2]),
      ["0a+ 1a+ 2a+": "-2a", "0a+ 1a+ 2c+": "", "0a+ 2c+": "+1a"])
    expect(
      SetScene.rolling(["partition": 1], ["ordinals": ["start": 5]]), ["": "+5a", "5a+": "+6c"])
    expect(
      SetScene.rolling(["maxUnavailable": "99%"]), ["0a+ 1a+ 2a+": "-2a -1a", "0a+ 1c+ 2c?": ""])
    expect(
      SetScene.rolling(["maxUnavailable": 2], parallel),
      ["0a+ 1c+ 2c?": "-0a", "0a- 1a+ 2a+": "-2a", "0a+ 1c? 2c?": ""])
    expect(["updateStrategy": ["type": "OnDelete"]], ["0a+ 1a+ 2a+": "", "0a+": "+1c", "0b?": ""])
  }

  @Test func `only a never-ready pod of a broken revision is replaced out of order`() {
    expect(
      [:],
      [
        "0a+ 1a+ 2b?": "-2b", "0a?": "-0a", "0a+ 1b? 2b+": "-1b", "0c+ 1c+ 2c+ 3b? 4b?": "-4b",
        "0a+ 1a+ 2b-": "", "0a+ 1a? 2a+": "", "0a-": "", "0c?": "",
      ])
    expect(parallel, ["0a? 1a? 2a?": "-0a -1a -2a"])
    expect(SetScene.rolling(["partition": 1]), ["0a?": ""])
  }

  @Test func `a StatefulSet is requeued when its plan depends on elapsed time`() {
    #expect(
      SetScene(controller, spec: ["minReadySeconds": 70], pods: "0c+").plan.requeueAfter
        == .seconds(10))
    var rejected = SetScene(controller, spec: [:], pods: "0cx")
    rejected.edit(pod: "s-0", ["metadata", "creationTimestamp"], SetScene.time(secondsAgo: 0))
    #expect(rejected.podChanges.isEmpty && rejected.plan.requeueAfter == .seconds(1))
  }

  private func makeSetWithClaims(
    whenDeleted: JSONValue, whenScaled: JSONValue, seed: UInt64,
    meta: JSONValue = ["name": "my-data"]
  ) -> SetWorld {
    let claim: JSONValue = [
      "accessModes": ["ReadWriteOnce"], "resources": ["requests": ["storage": "1Gi"]],
    ]
    let spec: JSONValue = [
      "replicas": 2, "volumeClaimTemplates": [["metadata": meta, "spec": claim]],
      "persistentVolumeClaimRetentionPolicy": [
        "whenDeleted": whenDeleted, "whenScaled": whenScaled,
      ],
    ]
    return SetWorld(controller, spec: spec, seed: seed)
  }

  @Test(arguments: SetWorld.seeds)
  func `claims survive an update and are deleted only by the retention policy`(seed: UInt64) {
    let rows: [(JSONValue, JSONValue, afterScaling: Int, afterDeletion: Int)] = [
      ("Retain", "Retain", 2, 2), ("Retain", "Delete", 1, 1), ("Delete", "Retain", 2, 0),
      ("Delete", "Delete", 1, 0),
    ]
    for row in rows {
      var set = makeSetWithClaims(whenDeleted: row.0, whenScaled: row.1, seed: seed)
      let claims = set.world.store.objects(.persistentVolumeClaim)
      #expect(claims.map(\.meta.name) == ["my-data-s-0", "my-data-s-1"])
      set.roll(to: "b")
      set.change("replicas", to: 1)
      #expect(set.world.store.objects(.persistentVolumeClaim) == claims.prefix(row.afterScaling))
      set.world.delete(set.key)
      set.runUntilIdle()
      #expect(set.world.store.objects(.persistentVolumeClaim) == claims.prefix(row.afterDeletion))
    }
  }

  @Test(arguments: SetWorld.seeds)
  func `changing the policy to Retain preserves claims that have no pod`(seed: UInt64) {
    var set = makeSetWithClaims(whenDeleted: "Delete", whenScaled: "Retain", seed: seed)
    set.change("replicas", to: 0)
    set.change("persistentVolumeClaimRetentionPolicy", to: ["whenDeleted": "Retain"])
    set.world.delete(set.key)
    set.runUntilIdle()
    #expect(set.names(.persistentVolumeClaim).count == 2)
  }

  @Test(arguments: SetWorld.seeds)
  func `a pod waits until its terminating claim is replaced`(seed: UInt64) {
    var set = makeSetWithClaims(whenDeleted: "Retain", whenScaled: "Delete", seed: seed)
    let claim = ObjectKey(.persistentVolumeClaim, namespace: "a", name: "my-data-s-1")
    set.world.edit(claim, ["metadata", "finalizers"], ["example.com/hold"])
    set.change("replicas", to: 1)
    set.change("replicas", to: 2)
    #expect(set.names(.pod) == ["s-0"])
    set.world.edit(claim, ["metadata", "finalizers"], [])
    set.runUntilIdle()
    #expect(set.names(.pod) == ["s-0", "s-1"])
    #expect(set.world.store[claim]?.meta.owners == [])
  }

  @Test func `a rejected pod is reported once, and the status is still written`() {
    var set = SetWorld(controller, seed: 1)
    let invalid: JSONValue = [["name": "c", "image": "allowed only in a template "]]
    set.world.edit(set.key, ["spec", "template", "spec", "containers"], invalid)
    set.world.run(steps: 200)
    let warnings = set.world.store.objects(.event).filter { $0.json["reason"] == "FailedCreate" }
    let message = warnings.first?.json["message"]?.string ?? ""
    #expect(set.world.rejections.count > 1 && warnings.count == 1)
    #expect(
      message.hasPrefix("create Pod s-0 in StatefulSet s failed error: Pod \"s-0\" is invalid"))
    #expect(set.status?["replicas"] == 0)
  }

  @Test func `a maxUnavailable of zero or above 100% is rejected`() {
    for budget: JSONValue in [0, "0%", -1, "101%", "some"] {
      let set = SetWorld(controller, spec: ["replicas": 0], seed: 0)
      let other = SetScene.manifest(.statefulSet, SetScene.rolling(["maxUnavailable": budget]))
        .setting(["metadata", "name"], "other")
      var context = PlanContext(now: SetScene.now, random: PRNG(seed: 1))
      let rejection = #expect(throws: WriteRejection.self) {
        try ObjectRegistry(writer: "test").transaction(
          for: WriteStep([.create(.statefulSet, StoredObject.of(other).json)]), in: set.world.store,
          context: &context)
      }
      #expect(rejection?.message.contains("rollingUpdate.maxUnavailable") == true)
    }
  }

  @Test func `a claim whose template names a controller keeps that controller`() {
    let owner = OwnerReference(apiVersion: "example.com/v1", kind: "Database", name: "d", uid: "u")
    let meta: JSONValue = ["name": "data", "ownerReferences": [owner.view.value]]
    let set = makeSetWithClaims(whenDeleted: "Delete", whenScaled: "Retain", seed: 1, meta: meta)
    #expect(set.names(.pod) == ["s-0", "s-1"])
    #expect(
      set.world.store.objects(.persistentVolumeClaim).map(\.meta.owners) == [[owner], [owner]])
  }
}
