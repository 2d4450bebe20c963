import Base
import EtcdAPI
import JSON
import Objects
import ReconcilerKit
import ReconcilerRuntimeCore
import Reconcilers
import Testing

/// Runs `Filler`, and records the crash context wherever it would trap: on a node that wants 13.
private struct Fragile: Reconciler {
  let name = "filler"
  let electsLeader = true
  let collections: [Objects.Collection] = [.nodes]
  let crashesInKeys: Bool
  let crashContext = CrashContext()
  let log = Guarded<[String]>([])

  private func read(_ object: StoredObject?) {
    if object?.json["want"] == 13 { log.with { $0.append(crashContext.current) } }
  }

  func keys(old: StoredObject?, new: StoredObject?, in view: ClusterView) -> [WorkKey] {
    if crashesInKeys { for object in [old, new] { read(object) } }
    return Filler().keys(old: old, new: new, in: view)
  }

  func reconcile(_ key: WorkKey, in view: ClusterView, context: inout PlanContext) -> Plan {
    if case .key(let key) = key { read(view[key]) }
    return Filler().reconcile(key, in: view, context: &context)
  }
}

@Suite struct `A key that crashes a reconciler` {
  @Test(arguments: [false, true], [false, true])
  func `is quarantined after two crashes, until it changes`(inKeys: Bool, isDeleted: Bool) throws {
    let stage = try Stage.withNamespaces()
    stage.want(13)
    let expected = "reconciler filler revision \(stage.store.revision) key /nodes/n1/actual/node"
    var crashes: [CrashRecord] = []
    func start() -> (Process, Fragile) {
      let fragile = Fragile(crashesInKeys: inKeys)
      let process = stage.start([fragile]) {
        ($0.crashContext, $0.crashes) = (fragile.crashContext, crashes)
      }
      stage.pass(.seconds(1))
      return (process, fragile)
    }
    for _ in 0..<2 {
      let (process, fragile) = start()
      let line = fragile.log.with { $0.first }
      #expect(line == expected)
      #expect(fragile.crashContext.current.isEmpty)
      crashes += [line.flatMap(CrashRecord.init)].compactMap(\.self)
      process.send(.stop)
    }
    stage.want(2, on: "n2")
    let (process, fragile) = start()
    stage.pass(.seconds(700))
    #expect(stage.pods(on: "n2").count == 2)
    #expect(stage.events("Quarantined").count == 1)
    #expect(process.component.status.quarantinedKeys == 1)
    if isDeleted { stage.store.delete(.actualNode("n1")) } else { stage.want(1) }
    stage.settle()
    #expect(stage.pods().count == (isDeleted ? 0 : 1))
    #expect(process.component.status.quarantinedKeys == 0)
    let lines = fragile.log.with { $0 }
    #expect(lines.isEmpty)
  }

  @Test func `does not keep the scheduler from other pods`() throws {
    let stage = try Stage.withNamespaces()
    let node = """
      {"metadata":{"name":"n1","uid":"n1"},"status":{"allocatable":{"cpu":"8","pods":"9"},
      "conditions":[{"type":"Ready","status":"True"}]}}
      """
    stage.store.put(Stage.key(.node, "n1"), Bytes(node))
    for name in ["good", "bad"] { try stage.create(.pod, name, spec: Stage.podSpec) }
    let line = "reconciler scheduler revision \(stage.store.revision) key /registry/pods/team/bad"
    let crash = try #require(CrashRecord(line))
    _ = stage.start([Scheduler()]) { $0.crashes = [crash, crash] }
    stage.pass(.seconds(1))
    #expect(stage.objects(.pod).map(\.pod?.node) == ["", "n1"])
    #expect(stage.events("Quarantined").first?["involvedObject"]?["name"] == "bad")
    let bad = try stage.object(.pod, "bad")
    stage.store.put(bad.key, bad.json.bytes)
    stage.pass(.seconds(1))
    #expect(stage.objects(.pod).map(\.pod?.node) == ["n1", "n1"])
  }
}
