import Base
import ControllerRuntimeCore
import JSON
import KubeClientCore
import Objects
import ReconcilerKit
import Testing

/// Deletes every pod that it sees.
private struct Reaper: Controller {
  static let pods = WatchedCollection("v1", "Pod")
  let collections = [pods]
  var reconciled: [String] = []

  func keysToReconcile(old: StoredObject?, new: StoredObject?, in cache: ControllerCache)
    -> [WorkKey]
  {
    new.map { [.key($0.key)] } ?? []
  }

  mutating func reconcile(_ key: WorkKey, in cache: ControllerCache, now: WallTime)
    -> ReconcileResult
  {
    var step = ReconcileResult()
    guard case .key(.object(let pod)) = key, cache.view[pod] != nil else { return step }
    reconciled.append(pod.name)
    step.plans[pod.name] = [.delete(Self.pods.objectReference(of: pod.name, in: pod.namespace))]
    return step
  }
}

@Suite struct `The controller state machine` {
  private var host = ControllerStateMachine(Reaper(), seed: 1)
  private var now = Instant(nanoseconds: 0)

  private func pod(_ name: String) -> JSONValue {
    Reaper.pods.objectReference(of: name, in: "a").makeObject()
  }

  /// Returns the subjects of the plans that start.
  private mutating func run() -> [String] {
    host.reconcile(at: ClockReading(instant: now, wall: WallTime(milliseconds: 0))).compactMap {
      if case .write(_, let subject, _) = $0 { subject } else { nil }
    }
  }

  private mutating func finishPlan(_ name: String, failure: APIFailure? = nil) {
    host.writesFinished(
      for: name, of: .object(Reaper.pods.key(of: name, in: "a")), failure: failure, now: now)
  }

  @Test mutating func `reconciles only the keys that a change affects`() {
    host.handle(.listed([pod("x"), pod("y")]), of: Reaper.pods)
    _ = run()
    host.handle(.changed(pod("z")), of: Reaper.pods)
    _ = run()
    #expect(host.decisions.reconciled == ["x", "y", "z"])
    #expect(host.nextReconcileTime(now: now) == nil)
  }

  @Test
  mutating func `reconciles a key again if it changed while its earlier writes were in flight`() {
    host.handle(.listed([pod("x")]), of: Reaper.pods)
    #expect(run() == ["x"])
    host.handle(.changed(pod("x")), of: Reaper.pods)
    #expect(run() == [])
    finishPlan("x")
    #expect(run() == ["x"])
    finishPlan("x")
    #expect(run() == [])
  }

  @Test mutating func `backs off only the writes to the object whose write failed`() throws {
    host.handle(.listed([pod("x")]), of: Reaper.pods)
    _ = run()
    finishPlan("x", failure: APIFailure("quota", status: 403))
    host.handle(.changed(pod("y")), of: Reaper.pods)
    #expect(run() == ["y"])
    now = try #require(host.nextReconcileTime(now: now))
    #expect(run() == ["x"])
  }

  @Test mutating func `writes to at most 16 objects at a time, and eventually to all of them`() {
    host.handle(.listed((0..<40).map { pod("p\($0)") }), of: Reaper.pods)
    var running = run()
    var done: Set<String> = []
    #expect(running.count == 16)
    while let name = running.popLast() {
      finishPlan(name)
      done.insert(name)
      running += run()
      #expect(running.count <= 16)
    }
    #expect(done.count == 40)
  }
}
