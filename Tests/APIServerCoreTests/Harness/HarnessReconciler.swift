import Base
import EtcdAPI
import JSON
import Objects
import ReconcilerKit
import ReconcilerRuntimeCore
import Registry
import Testing

/// Runs a reconciler on the store of an `APIHarness`. It sees only the collections that it
/// declares, and reconciles only the keys that changes and its own timers enqueue.
final class HarnessReconciler {
  /// The metrics API's response to every query.
  var usage = PodMetricsResponse.Outcome.measured([])
  private let harness: APIHarness
  private let reconciler: any Reconciler
  private var view = ClusterView()
  private var queue: [WorkKey] = [.everything]
  private var timers: [(due: Instant, key: WorkKey)] = []
  private var memories: [WorkKey: any Sendable] = [:]
  private var random = PRNG(seed: 1)

  init(_ reconciler: any Reconciler, on harness: APIHarness) {
    self.reconciler = reconciler
    self.harness = harness
  }

  /// Reconciles and writes until nothing is left to do at the current time.
  func runUntilIdle() throws {
    queue += timers.filter { $0.due <= harness.now }.map(\.key)
    timers.removeAll { $0.due <= harness.now }
    for _ in 0..<1000 {
      try syncView()
      guard let key = queue.first else { return harness.runUntilIdle() }
      queue.removeAll { $0 == key }
      try plan(key)
    }
    Issue.record("\(reconciler.name) never rests")
  }

  private func syncView() throws {
    let all = ClusterView(
      try harness.store.keys(under: "/registry/").map { try StoredObject(decoding: $0) })
    for collection in Set(reconciler.collections + ObjectRegistry.collections).sorted() {
      for old in view.objects(in: collection) where all[old.key] == nil {
        _ = view.remove(old.key)
        queue += reconciler.affectedKeys(old: old, new: nil, in: view)
      }
      for new in all.objects(in: collection) where view[new.key]?.modRevision != new.modRevision {
        let old = view.put(new)
        queue += reconciler.affectedKeys(old: old, new: new, in: view)
      }
    }
    view.syncedRevision = harness.store.revision
  }

  private func plan(_ key: WorkKey) throws {
    var context = PlanContext(now: harness.moment.wall, random: random.fork())
    context.savedState = memories[key]
    var plan = reconciler.reconcile(key, in: view, context: &context)
    if let query = plan.podMetricsRequest {
      context.podMetrics = PodMetricsResponse(to: query, usage, received: context.now)
      plan = reconciler.reconcile(key, in: view, context: &context)
    }
    memories[key] = context.savedState
    if let wait = plan.requeueAfter { timers.append((harness.now + wait, key)) }
    let registry = ObjectRegistry(writer: reconciler.name)
    for step in plan.steps {
      // There are no concurrent writers, so the compares would succeed.
      for write in try registry.transaction(for: step, in: view, context: &context).writes {
        switch write {
        case .put(let key, let value), .putEvent(let key, let value):
          harness.store.put(key.bytes, value)
        case .delete(let key): harness.store.delete(key.bytes)
        }
      }
    }
  }
}
