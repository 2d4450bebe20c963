import Base
import EtcdAPI
import JSON
import Objects
import ReconcilerKit
import ReconcilerRuntimeCore
import Testing

/// A reconciler with a single key that returns the plan that the test provides and counts its
/// calls.
final class ScriptedReconciler: Reconciler, @unchecked Sendable {
  let name = "script"
  let electsLeader: Bool
  var reads: [Objects.KeyCollection] = [.nodes]
  var collections: [Objects.KeyCollection] { reads }
  var plan: (ClusterView) -> ReconcilePlan
  private(set) var reconcileCount = 0

  init(electsLeader: Bool = true, _ plan: @escaping (ClusterView) -> ReconcilePlan) {
    self.electsLeader = electsLeader
    self.plan = plan
  }

  func affectedKeys(old: StoredObject?, new: StoredObject?, in view: ClusterView) -> [WorkKey] {
    [.everything]
  }

  func reconcile(_ key: WorkKey, in view: ClusterView, context: inout PlanContext) -> ReconcilePlan
  {
    reconcileCount += 1
    return plan(view)
  }
}

private func put(_ uid: String, guards: [StepPrecondition] = []) -> WriteStep {
  WriteStep([.put(.desiredPod(node: "n1", uid: uid), JSONObject(), from: nil)], guards: guards)
}

private func exists(_ uid: String, _ view: ClusterView) -> Bool {
  view[.desiredPod(node: "n1", uid: uid)] != nil
}

@Suite struct `Committing a reconciler's planned writes` {
  @Test func `the writes of a sequential plan are committed one at a time`() {
    let stage = ComponentHarness()
    let reconciler = ScriptedReconciler { view in
      exists("c", view) ? .nothing : ReconcilePlan([put("a"), put("b"), put("c")])
    }
    let process = stage.start([reconciler])
    process.delivery = { isCommit($0) ? .held : .immediate }
    stage.settle()
    for created in 1...3 {
      #expect(process.heldCalls.count == 1)
      process.release()
      stage.settle()
      #expect(stage.pods().count == created)
    }
    #expect(process.heldCalls.isEmpty)
  }

  @Test func `independent writes of a plan are committed concurrently, up to the limit`() {
    let stage = ComponentHarness()
    let names = (0..<10).map { "p\($0)" }
    let reconciler = ScriptedReconciler { view in
      exists("p0", view) ? .nothing : ReconcilePlan(names.map { put($0) }, order: .independent)
    }
    let process = stage.start([reconciler]) { $0.commitsMax = 4 }
    process.delivery = { isCommit($0) ? .held : .immediate }
    stage.settle()
    #expect(process.heldCalls.count == 4)
    process.release([0, 2])
    stage.settle()
    #expect(process.heldCalls.count == 4)
    process.delivery = { _ in .immediate }
    process.release()
    stage.settle()
    #expect(stage.pods().count == 10)
    #expect(process.component.status.reconcilers[0].counters.commits == 10)
  }

  @Test func `keys that wait for commit capacity do not cause busy looping`() {
    let stage = ComponentHarness()
    for node in ["n1", "n2", "n3"] { stage.setDesiredCount(2, on: node) }
    let process = stage.start { $0.commitsMax = 1 }
    process.delivery = { isCommit($0) ? .held : .immediate }
    // Returns only when the processes are idle.
    stage.settle()
    #expect(process.heldCalls.count == 1)
    process.delivery = { _ in .immediate }
    process.release()
    stage.settle()
    #expect(stage.createdPodCount == 6)
  }

  @Test func `a failed precondition drops the remaining writes and requeues the key with backoff`()
  {
    let stage = ComponentHarness()
    // The guard always fails, because the key that must be absent exists.
    stage.setDesiredCount(1)
    var isFinished = false
    let reconciler = ScriptedReconciler { _ in
      isFinished
        ? .nothing : ReconcilePlan([put("a", guards: [.absent(.actualNode("n1"))]), put("b")])
    }
    let process = stage.start([reconciler])
    stage.advance(.seconds(10))
    #expect(stage.pods().isEmpty)
    let tally = process.component.status.reconcilers[0].counters
    #expect(tally.conflicts == UInt64(reconciler.reconcileCount))
    // The backoff starts at 5 ms and doubles, with jitter: about eleven attempts in ten seconds.
    #expect((8...12).contains(reconciler.reconcileCount))
    isFinished = true
    stage.advance(.seconds(30))
    let requested = reconciler.reconcileCount
    stage.advance(.seconds(3600))
    #expect(reconciler.reconcileCount == requested)
  }

  @Test func `after a conflict the key is reconciled again as soon as the change is observed`() {
    let stage = ComponentHarness()
    stage.setDesiredCount(1)
    let reconciler = ScriptedReconciler { view in
      guard let node = view[.actualNode("n1")], !exists("a", view) else { return .nothing }
      return ReconcilePlan([put("a", guards: [.unchanged(node)])])
    }
    let process = stage.start([reconciler])
    stage.settle()
    stage.store.delete(.desiredPod(node: "n1", uid: "a"))
    // The node changes after the plan was computed from the view.
    process.delivery = { isCommit($0) ? .held : .immediate }
    stage.settle()
    #expect(process.heldCalls.count == 1)
    stage.setDesiredCount(2)
    process.delivery = { _ in .immediate }
    process.release()
    stage.settle()
    #expect(process.component.status.reconcilers[0].counters.conflicts == 1)
    #expect(stage.pods().count == 1)
  }

  @Test func `a commit that the store rejects is retried with increasing backoff`() {
    let stage = ComponentHarness()
    let reconciler = ScriptedReconciler { view in
      exists("a", view) ? .nothing : ReconcilePlan([put("a"), put("b")])
    }
    let process = stage.start([reconciler])
    var isFull = true
    process.rejection = { isCommit($0) && isFull ? .noSpace : nil }
    stage.advance(.seconds(10))
    let tally = process.component.status.reconcilers[0].counters
    #expect(
      tally.storeErrors == UInt64(reconciler.reconcileCount)
        && (8...12).contains(reconciler.reconcileCount))
    #expect(process.component.status.reconcilers[0].isActive)
    isFull = false
    stage.advance(.seconds(20))
    #expect(stage.pods().count == 2)
  }

  @Test func `a write that the registry rejects is reported and retried with backoff`() {
    let stage = ComponentHarness()
    stage.store.put(.object(ObjectKey(.namespace, name: "default")), namespace("default"))
    let reconciler = ScriptedReconciler { _ in
      // The namespace does not exist.
      var meta = JSONObject()
      meta["namespace"] = "nowhere"
      meta["name"] = "p"
      var pod = JSONObject()
      pod["metadata"] = .object(meta)
      return ReconcilePlan([WriteStep([.create(.pod, pod)])])
    }
    let process = stage.start([reconciler])
    stage.advance(.seconds(10))
    let tally = process.component.status.reconcilers[0].counters
    #expect(
      tally.rejections == UInt64(reconciler.reconcileCount)
        && (8...12).contains(reconciler.reconcileCount))
    #expect(process.notes.contains { $0.isWarning && $0.text == "write rejected" })
    #expect(stage.store.keys(under: "/registry/pods/").isEmpty)
  }

  @Test func `a requested requeue happens even if nothing changes`() {
    let stage = ComponentHarness()
    let reconciler = ScriptedReconciler { view in
      var plan = ReconcilePlan()
      plan.requeueAfter = .seconds(60)
      return plan
    }
    _ = stage.start([reconciler])
    stage.advance(.seconds(1))
    let countBefore = reconciler.reconcileCount
    stage.advance(.seconds(60) * 3)
    #expect(reconciler.reconcileCount == countBefore + 3)
  }

  @Test func `a plan that waits for a revision is recomputed once all watches reach it`() {
    let stage = ComponentHarness()
    stage.setDesiredCount(1)
    var reached: [Int64] = []
    let reconciler = ScriptedReconciler { view in
      reached.append(view.syncedRevision)
      return view.syncedRevision < stage.store.revision
        ? .waiting(for: stage.store.revision) : .nothing
    }
    // Use no election, because it would read from the store and so request watch progress.
    _ = stage.start([ScriptedReconciler(electsLeader: false, reconciler.plan)])
    stage.settle()
    // Now only the namespace watch, which received no events, is behind.
    stage.setDesiredCount(2)
    stage.settle()
    #expect(reached.last == stage.store.revision)
    #expect(reached.dropLast().last.map { $0 < stage.store.revision } == true)
  }

  @Test func `an Event is committed with the change it describes, under a shared one-hour lease`() {
    let stage = ComponentHarness()
    stage.store.put(.object(ObjectKey(.namespace, name: "default")), namespace("default"))
    stage.store.put(.object(ObjectKey(.node, name: "n1")), node("n1"))
    let reconciler = ScriptedReconciler { view in
      guard let node = view[ObjectKey(.node, name: "n1")], !exists("b", view) else {
        return .nothing
      }
      return ReconcilePlan(
        ["a", "b"].map { uid in
          var step = put(uid)
          step.event = PlannedEvent(regarding: node, reason: "Told", message: uid)
          return step
        })
    }
    reconciler.reads = [.nodes, .objects(.node)]
    let process = stage.start([reconciler])
    stage.advance(.seconds(1))
    let events = stage.store.keys(under: "/registry/events/")
    #expect(events.count == 2)
    #expect(Set(events.map(\.lease)).count == 1)
    // Each Event has the same revision as its change.
    #expect(Set(events.map(\.modRevision)) == Set(stage.pods().map(\.modRevision)))
    // kube-apiserver adds one minute, during which a lease is reused.
    #expect(events.first.flatMap { stage.store.seconds(ofLease: $0.lease) } == 3660)
    #expect(process.component.status.lease != events.first?.lease)
    // The Event's source follows the naming of Kubernetes controllers.
    #expect(events.allSatisfy { $0.value.text.contains("\"script-controller\"") })
  }

  @Test func `a planned write that is too large for one transaction is not sent`() {
    let stage = ComponentHarness()
    var step = put("a")
    step.intents += (0..<128).map {
      .put(.desiredPod(node: "n1", uid: "x\($0)"), JSONObject(), from: nil)
    }
    let tooMany = step
    let reconciler = ScriptedReconciler { _ in ReconcilePlan([tooMany]) }
    let process = stage.start([reconciler])
    stage.advance(.seconds(1))
    #expect(stage.pods().isEmpty)
    #expect(process.component.status.reconcilers[0].counters.rejections > 0)
  }
}

func namespace(_ name: String) -> Bytes {
  Bytes(
    """
    {"apiVersion":"v1","kind":"Namespace","metadata":{"name":"\(name)","uid":"u-\(name)"},\
    "status":{"phase":"Active"}}
    """)
}

func node(_ name: String) -> Bytes {
  Bytes(
    "{\"apiVersion\":\"v1\",\"kind\":\"Node\",\"metadata\":{\"name\":\"\(name)\",\"uid\":\"u-\(name)\"}}"
  )
}

@Suite struct `A reconciler that batches changes` {
  /// The first write for each node takes `write` milliseconds. Returns whether all changes that
  /// arrive right after these writes are reconciled within `wait` milliseconds.
  private func acts(
    batches: Bool = true, nodes: Int = 50, afterWriteOf write: Int, within wait: Int
  ) -> Bool {
    let stage = ComponentHarness()
    let process = stage.start([PodCountReconciler(batchesChanges: batches)]) {
      $0.commitsMax = nodes
    }
    stage.advance(.seconds(1))
    process.delivery = { isCommit($0) ? .held : .immediate }
    for node in 0..<nodes { stage.setDesiredCount(1, on: "n\(node)") }
    stage.advance(.milliseconds(write))
    process.delivery = { _ in .immediate }
    process.release()
    for node in 0..<nodes { stage.setDesiredCount(2, on: "n\(node)") }
    stage.advance(.milliseconds(wait))
    return stage.createdPodCount == 2 * nodes
  }

  @Test func `changes are batched for ten times the last write duration, up to a second`() {
    #expect(!acts(afterWriteOf: 20, within: 199) && acts(afterWriteOf: 20, within: 200))
    #expect(acts(nodes: 200, afterWriteOf: 3000, within: 1000))
  }

  @Test func `batching delays the change of a single workload by at most 10 ms`() {
    #expect(acts(nodes: 1, afterWriteOf: 500, within: 10))
  }

  @Test func `a reconciler that does not batch changes is not delayed`() {
    #expect(acts(batches: false, afterWriteOf: 20, within: 0))
  }
}
