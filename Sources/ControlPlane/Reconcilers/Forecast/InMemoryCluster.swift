import Base
import JSON
import Objects
import ReconcilerKit
import Registry
import Schemas

/// Runs the real reconcilers and the scheduler on a copy of the cluster's state, in memory.
///
/// Only the keys that a write affects are reconciled, so the result shows the effects of that write
/// alone.
struct InMemoryCluster {
  struct WorkItem: Hashable {
    let reconciler: Int
    let key: WorkKey
  }

  private(set) var view: ClusterView
  private(set) var now: WallTime
  private(set) var revision: Int64
  /// The keys that were written since the caller last cleared this set.
  var writtenKeys: Set<StoreKey> = []
  /// The error for each work item whose last write was rejected.
  private(set) var rejections: [WorkItem: WriteRejection] = [:]
  /// The webhooks and policies that only an API server can evaluate.
  var skippedAdmission: Set<String> = []
  /// Called after each transaction, with its revision and the reconciler that made it, if any.
  var onCommit: ((ObjectTransaction, Int64, String?) -> Void)?
  let registry: ObjectRegistry
  private let reconcilers: [(reconciler: any Reconciler, collections: Set<KeyCollection>)]
  private var indexes: [(any ClusterViewIndex)?]
  private var queue = Deque<WorkItem>()
  private var queued: Set<WorkItem> = []
  private var rejected: [WorkItem] = []
  private var timers: [(due: WallTime, work: WorkItem)] = []
  private var savedStates: [WorkItem: any Sendable] = [:]
  private var random: PRNG
  private let lastRevision: Int64

  /// The reconcilers that a forecast runs. The others depend on nodes, metrics or the time of day,
  /// or do not affect pods and Services.
  private static let reconcilerNames: Set = [
    "customresourcedefinition", "daemonset", "deployment", "disruption", "endpointslice",
    "ephemeral-volume", "garbage-collector", "job", "local-provisioner", "namespace",
    "persistentvolume-binder",
    "replicaset", "replicationcontroller", "resource-claim", "resourcequota", "restart-on-change",
    "serviceaccount", "statefulset", "storage-protection",
  ]

  init(
    of view: ClusterView, at revision: Int64, registry: ObjectRegistry,
    scheduling: SchedulerConfiguration, context: PlanContext, writesMax: Int64
  ) {
    (self.view, self.revision, self.registry) = (view, revision, registry)
    (now, random, lastRevision) = (context.now, context.random, revision + writesMax)
    let controllers = BuiltInReconcilers.controllerManagerReconcilers().filter {
      Self.reconcilerNames.contains($0.name)
    }
    reconcilers = (controllers + [Scheduler(scheduling)]).map { ($0, Set($0.collections)) }
    indexes = reconcilers.map { $0.reconciler.makeIndex(of: view) }
  }

  var isOverLimit: Bool { revision > lastRevision }

  mutating func makePlanContext() -> PlanContext {
    var context = PlanContext(now: now, random: random.fork())
    context.admission.cachedKinds = view.paramKinds
    return context
  }

  /// Removes the webhooks, which cannot be called here, so that admission policies still run.
  mutating func removeWebhooks() {
    for kind in ChangeForecast.webhookKinds {
      for configuration in view.objects(kind) {
        skippedAdmission.insert("the webhooks of \(kind.name) \(configuration.meta.name)")
        _ = view.remove(configuration.key)
      }
    }
  }

  /// Returns false if a compare fails.
  @discardableResult
  mutating func commit(_ transaction: ObjectTransaction, by reconciler: String? = nil) -> Bool {
    guard !transaction.writes.isEmpty else { return true }
    let before = transaction.writes.map { ($0.key, view[$0.key]) }
    guard (try? view.apply(transaction, at: revision + 1)) != nil else { return false }
    revision += 1
    onCommit?(transaction, revision, reconciler)
    for (key, old) in before {
      writtenKeys.insert(key)
      let new = view[key]
      for (number, entry) in reconcilers.enumerated()
      where entry.collections.contains(key.collection)
        || key.collection.isGroup && entry.collections.contains(.customObjects)
      {
        indexes[number]?.update(old: old, new: new, in: view)
        for work in entry.reconciler.affectedKeys(old: old, new: new, in: view) {
          enqueue(WorkItem(reconciler: number, key: work))
        }
      }
    }
    return true
  }

  /// Creates or replaces an object as an API client does. Nil deletes it.
  mutating func write(_ object: JSONObject?, at key: ObjectKey) throws(WriteRejection) {
    let intent: WriteIntent
    switch (view[key], object) {
    case (nil, nil): return
    case (nil, let new?): intent = .create(view.types[key.kind]?.storageKind ?? key.kind, new)
    case (let old?, let new?): intent = .update(from: old, to: new)
    case (let old?, nil): intent = .delete(old, DeleteOptions(propagation: .background))
    }
    var context = makePlanContext()
    commit(try transaction(for: WriteStep([intent]), by: registry, &context))
  }

  /// Reconciles keys until the queue is empty. Rejected keys are retried first.
  mutating func runUntilIdle() {
    for work in exchange(&rejected, with: []) { enqueue(work) }
    while !isOverLimit, let work = queue.popFirst() {
      queued.remove(work)
      reconcileWorkItem(work)
    }
  }

  /// Advances the clock to the next timer. Returns false if none is due by `limit`.
  mutating func fireTimers(by limit: WallTime) -> Bool {
    guard let next = timers.map(\.due).min(), next <= limit else { return false }
    now = max(now, next)
    for timer in timers where timer.due <= next { enqueue(timer.work) }
    timers.removeAll { $0.due <= next }
    return true
  }

  private mutating func enqueue(_ work: WorkItem) {
    if queued.insert(work).inserted { queue.append(work) }
  }

  private mutating func reconcileWorkItem(_ work: WorkItem) {
    let reconciler = reconcilers[work.reconciler].reconciler
    var (context, registry) = (makePlanContext(), registry)
    registry.writer = reconciler.eventSource
    context.manager = FieldManager(
      name: reconciler.fieldManager, operation: .update, apiVersion: "")
    (context.savedState, context.index) = (savedStates[work], indexes[work.reconciler].take())
    let plan = reconciler.reconcile(work.key, in: view, context: &context)
    (indexes[work.reconciler], rejections[work]) = (context.index.take(), nil)
    if let delay = plan.requeueAfter { addTimer(work, after: delay) }
    for var step in plan.steps {
      step.event = nil
      do {
        guard commit(try transaction(for: step, by: registry, &context), by: reconciler.name) else {
          return addTimer(work, after: .seconds(1))
        }
      } catch {
        rejections[work] = error
        return rejected.append(work)
      }
    }
    savedStates[work] = context.savedState
  }

  private mutating func addTimer(_ work: WorkItem, after delay: Duration) {
    timers.append((WallTime(milliseconds: now.milliseconds + max(delay.milliseconds, 1)), work))
  }

  private mutating func transaction(
    for step: WriteStep, by registry: ObjectRegistry, _ context: inout PlanContext
  ) throws(WriteRejection) -> ObjectTransaction {
    do {
      return try registry.transaction(for: step, in: view, context: &context)
    } catch {
      guard case .needsAPIServer(let rule) = error else { throw error }
      skippedAdmission.insert(rule)
      context.admission.isExempt = true
      return try registry.transaction(for: step, in: view, context: &context)
    }
  }
}
