import JSON
import Objects
import ReconcilerKit
import Testing

@testable import Reconcilers

@Suite struct `History of StatefulSets and DaemonSets` {
  private let sets: [(controller: any RevisionedSetController, spec: JSONValue)] = [
    (StatefulSetReconciler(), ["replicas": 3, "revisionHistoryLimit": 1]),
    (DaemonSetReconciler(), ["revisionHistoryLimit": 1]),
  ]

  /// Returns each revision's number and image.
  private func history(_ set: SetWorld) -> [String] {
    set.world.store.objects(.controllerRevision).map { revision in
      let containers = revision.json["data"]?["spec"]?["template"]?["spec"]?["containers"]?.array
      return "\(revision.json["revision"]?.int64 ?? 0) \(containers?.first?["image"]?.string ?? "")"
    }.sorted()
  }

  @Test(arguments: SetWorld.seeds)
  func `a rollback renumbers the revision, and only unused revisions are deleted`(seed: UInt64) {
    for (controller, spec) in sets {
      var set = SetWorld(controller, spec: spec, seed: seed)
      set.roll(to: "b")
      let before = Set(set.pods)
      set.roll(to: "broken")
      #expect(history(set) == ["1 a", "2 b", "3 broken"])
      set.roll(to: "b")
      #expect(history(set) == ["3 broken", "4 b"])
      #expect(set.images == ["b", "b", "b"])
      #expect(before.intersection(set.pods).count == 2)
    }
  }

  @Test func `revision numbers increase beyond 32 bits`() throws {
    for (controller, spec) in sets {
      var set = SetWorld(controller, spec: spec, seed: 1)
      let first = try #require(set.world.store.objects(.controllerRevision).first?.objectKey)
      set.world.edit(first, ["revision"], 2_147_483_647)
      set.runUntilIdle()
      set.roll(to: "b")
      set.roll(to: "c")
      #expect(history(set).suffix(2) == ["2147483648 b", "2147483649 c"])
    }
  }

  @Test(arguments: SetWorld.seeds)
  func `a revision name that is in use counts as a collision`(seed: UInt64) throws {
    for (controller, spec) in sets {
      var set = SetWorld(controller, spec: spec, seed: seed)
      let first = try #require(set.world.store.objects(.controllerRevision).first?.objectKey)
      set.roll(to: "b")
      set.world.edit(first, ["metadata", "labels", "app"], "other")
      set.runUntilIdle()
      set.roll(to: "a")
      #expect(set.status?["collisionCount"] == 1)
      #expect(history(set) == ["1 a", "2 b", "3 a"])
      #expect(set.images == ["a", "a", "a"])
    }
  }

  @Test(arguments: SetWorld.seeds)
  func `a recreated set adopts its orphaned pods and restarts none`(seed: UInt64) {
    for (controller, spec) in sets {
      var set = SetWorld(controller, spec: spec, seed: seed)
      let before = set.pods.map(\.meta.uid)
      set.world.delete(set.key, DeleteOptions(propagation: .orphan))
      set.runUntilIdle()
      set.world.create(SetScene.manifest(controller.kind, spec))
      set.runUntilIdle()
      #expect(set.pods.map(\.meta.uid) == before)
      set.world.delete(set.key, DeleteOptions(propagation: .foreground))
      set.runUntilIdle()
      #expect(set.pods.isEmpty && history(set).isEmpty && set.status == nil)
    }
  }

  @Test func `a selector on a label that the controller sets does not create pods endlessly`() {
    let rows: [(any RevisionedSetController, label: JSONValue, revisions: Int)] = [
      (StatefulSetReconciler(), "controller.kubernetes.io/hash", 0),
      (DaemonSetReconciler(), "controller-revision-hash", 0),
      (DaemonSetReconciler(), "pod-template-generation", 1),
    ]
    for (controller, label, revisions) in rows {
      let selector: JSONValue = ["matchExpressions": [["key": label, "operator": "DoesNotExist"]]]
      let set = SetWorld(controller, spec: ["selector": selector], seed: 1)
      #expect(set.pods.isEmpty && history(set).count == revisions)
      #expect(set.world.store.objects(.event).map { $0.json["reason"] } == ["FailedCreate"])
    }
  }
}
