import Base
import EtcdAPI
import JSON
import Objects
import ReconcilerKit
import ReconcilerRuntimeCore
import Reconcilers
import Testing

/// Runs `PodCountReconciler`, and records the crash context wherever it would trap: for a node that
/// requests 13 pods.
private struct CrashingReconciler: Reconciler {
  let name = "filler"
  let electsLeader = true
  let collections: [Objects.KeyCollection] = [.nodes]
  let crashesInKeys: Bool
  let crashContext = CrashContext()
  let log = Guarded<[String]>([])

  private func read(_ object: StoredObject?) {
    if object?.json["want"] == 13 { log.withLock { $0.append(crashContext.current) } }
  }

  func affectedKeys(old: StoredObject?, new: StoredObject?, in view: ClusterView) -> [WorkKey] {
    if crashesInKeys { for object in [old, new] { read(object) } }
    return PodCountReconciler().affectedKeys(old: old, new: new, in: view)
  }

  func reconcile(_ key: WorkKey, in view: ClusterView, context: inout PlanContext) -> ReconcilePlan
  {
    if case .key(let key) = key { read(view[key]) }
    return PodCountReconciler().reconcile(key, in: view, context: &context)
  }
}

@Suite struct `A key that crashes a reconciler` {
  @Test(arguments: [false, true], [false, true])
  func `a key is quarantined after two crashes, until it changes`(inKeys: Bool, isDeleted: Bool)
    throws
  {
    let harness = try ComponentHarness.withNamespaces()
    harness.setDesiredCount(13)
    let expected = "reconciler filler revision \(harness.store.revision) key /nodes/n1/actual/node"
    var crashes: [CrashRecord] = []
    func start() -> (Process, CrashingReconciler) {
      let reconciler = CrashingReconciler(crashesInKeys: inKeys)
      let process = harness.start([reconciler]) {
        ($0.crashContext, $0.crashes) = (reconciler.crashContext, crashes)
      }
      harness.advance(.seconds(1))
      return (process, reconciler)
    }
    for _ in 0..<2 {
      let (process, reconciler) = start()
      let line = reconciler.log.withLock { $0.first }
      #expect(line == expected)
      #expect(reconciler.crashContext.current.isEmpty)
      crashes += [line.flatMap(CrashRecord.init)].compactMap(\.self)
      process.send(.stop)
    }
    harness.setDesiredCount(2, on: "n2")
    let (process, reconciler) = start()
    harness.advance(.seconds(700))
    #expect(harness.pods(on: "n2").count == 2)
    #expect(harness.events("Quarantined").count == 1)
    #expect(process.component.status.quarantinedKeys == 1)
    if isDeleted { harness.store.delete(.actualNode("n1")) } else { harness.setDesiredCount(1) }
    harness.settle()
    #expect(harness.pods().count == (isDeleted ? 0 : 1))
    #expect(process.component.status.quarantinedKeys == 0)
    let lines = reconciler.log.withLock { $0 }
    #expect(lines.isEmpty)
  }

  @Test func `a quarantined pod does not prevent other pods from being scheduled`() throws {
    let harness = try ComponentHarness.withNamespaces()
    let node = """
      {"metadata":{"name":"n1","uid":"n1"},"status":{"allocatable":{"cpu":"8","pods":"9"},
      "conditions":[{"type":"Ready","status":"True"}]}}
      """
    harness.store.put(ComponentHarness.key(.node, "n1"), Bytes(node))
    for name in ["good", "bad"] { try harness.create(.pod, name, spec: ComponentHarness.podSpec) }
    let line = "reconciler scheduler revision \(harness.store.revision) key /registry/pods/team/bad"
    let crash = try #require(CrashRecord(line))
    _ = harness.start([Scheduler()]) { $0.crashes = [crash, crash] }
    harness.advance(.seconds(1))
    #expect(harness.objects(.pod).map(\.pod?.node) == ["", "n1"])
    #expect(harness.events("Quarantined").first?["involvedObject"]?["name"] == "bad")
    let bad = try harness.object(.pod, "bad")
    harness.store.put(bad.key, bad.json.bytes)
    harness.advance(.seconds(1))
    #expect(harness.objects(.pod).map(\.pod?.node) == ["n1", "n1"])
  }
}
