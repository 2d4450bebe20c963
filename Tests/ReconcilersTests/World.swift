import Base
import JSON
import Objects
import ReconcilerKit
import Registry

@testable import Reconcilers

/// A simulated cluster: an in-memory store and reconcilers with stale views. Each collection
/// reaches each reconciler's view with its own delay. As `Component` guarantees, a reconciler sees
/// its own writes before it reconciles the same key again.
struct World {
  private(set) var store = ClusterView()
  private(set) var revision: Int64 = 0
  private(set) var now = WallTime(milliseconds: 1_790_000_000_000)
  private(set) var actors: [ReconcilerState]
  private(set) var conflictCount = 0
  private(set) var rejections: [WriteRejection] = []
  private var log: [KeyCollection: [Change]] = [:]
  private var random: PRNG
  private let registry = ObjectRegistry(writer: "test")
  /// The response of the metrics API to every request.
  var usage = PodMetricsResponse.Outcome.measured([])
  /// Handles an external call. Returning nil restarts the reconciler before it receives the
  /// outcome.
  var handleExternalCall: (ExternalProgramCall, WallTime) -> ExternalProgramCall.Outcome? = {
    _, _ in nil
  }
  /// Checks invariants after every revision.
  var check: (ClusterView, Int64) -> Void = { _, _ in }
  /// Whether a reconciler is restarted after each write, and then lists the store again.
  var restartsAfterEachWrite = false

  struct Change {
    let revision: Int64
    let key: StoreKey
    let object: StoredObject?
  }

  struct ReconcilerState {
    let reconciler: any Reconciler
    let collections: [KeyCollection]
    var view = ClusterView()
    /// The number of changes delivered to the view, by collection.
    var deliveredCount: [KeyCollection: Int] = [:]
    var queue: [WorkKey] = [.everything]
    /// The revisions that the view must reach before a key is reconciled again.
    var awaitedRevisions: [WorkKey: [KeyCollection: Int64]] = [:]
    var timers: [(due: WallTime, key: WorkKey)] = []
    var memories: [WorkKey: any Sendable] = [:]
    var usageResponses: [WorkKey: PodMetricsResponse] = [:]
    var callOutcomes: [WorkKey: ExternalProgramCall.Outcome] = [:]

    mutating func enqueue(_ key: WorkKey) {
      if !queue.contains(key) { queue.append(key) }
    }
  }

  init(_ reconcilers: [any Reconciler], seed: UInt64 = 1) {
    random = PRNG(seed: seed)
    actors = reconcilers.map { reconciler in
      let collections = Set(reconciler.collections + ObjectRegistry.collections).sorted()
      return ReconcilerState(reconciler: reconciler, collections: collections)
    }
  }

  // MARK: - User and node actions

  mutating func create(_ json: JSONValue) {
    let object = StoredObject.of(json)
    guard let key = object.objectKey else { preconditionFailure("an object") }
    apply(WriteStep([.create(key.kind, object.json)]))
  }

  mutating func edit(_ key: ObjectKey, _ path: [String], _ value: JSONValue?) {
    guard let old = store[key],
      let new = JSONValue.object(old.json).setting(path, value).object
    else { preconditionFailure("no \(key)") }
    apply(
      WriteStep([
        path.first == "status" ? .updateStatus(from: old, to: new) : .update(from: old, to: new)
      ]))
  }

  mutating func delete(_ key: ObjectKey, _ options: DeleteOptions = DeleteOptions()) {
    guard let old = store[key] else { preconditionFailure("no \(key)") }
    apply(WriteStep([.delete(old, options)]))
  }

  /// Commits a step. Traps if the step is rejected.
  mutating func apply(_ step: WriteStep) {
    do throws(WriteRejection) {
      var context = PlanContext(now: now, random: random.fork())
      let transaction = try registry.transaction(for: step, in: store, context: &context)
      guard send(transaction) != nil else { preconditionFailure("refused: \(step)") }
    } catch {
      preconditionFailure("\(error)")
    }
  }

  /// Advances at most one pod: binds an unscheduled pod, starts a pending pod or removes a
  /// terminating pod. Returns whether a pod changed.
  mutating func stepNodes(_ nodes: Int = 3) -> Bool {
    let pods = store.objects(.pod)
    guard !pods.isEmpty else { return false }
    let start = random.randomBelow(pods.count)
    for offset in 0..<pods.count {
      let pod = pods[pods.startIndex + (start + offset) % pods.count]
      if pod.meta.isBeingDeleted {
        if !pod.meta.finalizers.isEmpty { continue }
        apply(WriteStep([.delete(pod, DeleteOptions(gracePeriodSeconds: 0))]))
        return true
      }
      if pod.pod?.node.isEmpty == true {
        let node = pod.pod?.requirements.pinnedNode ?? "n\(random.randomBelow(nodes))"
        apply(WriteStep([.bind(pod: pod, node: node)]))
        return true
      }
      if pod.pod?.phase == .pending {
        setReady(pod, true)
        return true
      }
    }
    return false
  }

  mutating func setReady(_ pod: StoredObject, _ isReady: Bool, phase: String = "Running") {
    let ready: JSONValue = [
      "type": "Ready", "status": isReady ? "True" : "False",
      "lastTransitionTime": .string(now.rfc3339),
    ]
    let json = JSONValue.object(pod.json).setting(["status", "phase"], .string(phase))
      .setting(["status", "conditions"], [ready])
    apply(WriteStep([.updateStatus(from: pod, to: json.object ?? JSONObject())]))
  }

  // MARK: - Time and views

  mutating func advanceTime(seconds: Int64) {
    now = WallTime(milliseconds: now.milliseconds + seconds * 1000)
    for index in actors.indices {
      for timer in actors[index].timers where timer.due <= now { actors[index].enqueue(timer.key) }
      actors[index].timers.removeAll { $0.due <= now }
    }
  }

  /// Delivers the next change of a collection to a reconciler's view. Returns false if the view is
  /// up to date.
  private mutating func deliver(_ collection: KeyCollection, to index: Int) -> Bool {
    let deliveredCount = actors[index].deliveredCount[collection] ?? 0
    guard let changes = log[collection], deliveredCount < changes.count else { return false }
    let change = changes[deliveredCount]
    actors[index].deliveredCount[collection] = deliveredCount + 1
    let old: StoredObject?
    if let object = change.object {
      old = actors[index].view.put(object)
    } else {
      old = actors[index].view.remove(change.key)
    }
    for key in actors[index].reconciler.affectedKeys(
      old: old, new: change.object, in: actors[index].view)
    {
      actors[index].enqueue(key)
    }
    return true
  }

  private mutating func deliver(_ collection: KeyCollection, to index: Int, upTo revision: Int64) {
    while let changes = log[collection],
      (actors[index].deliveredCount[collection] ?? 0) < changes.count,
      changes[actors[index].deliveredCount[collection] ?? 0].revision <= revision
    {
      _ = deliver(collection, to: index)
    }
  }

  // MARK: - Reconcilers

  /// Delivers one change to a view, or reconciles one key and executes its plan. Returns false if
  /// nothing is left to do.
  mutating func stepReconcilers() -> Bool {
    guard !actors.isEmpty else { return false }
    let start = random.randomBelow(actors.count)
    for offset in 0..<actors.count {
      let index = (start + offset) % actors.count
      let collections = actors[index].collections
      let first = random.randomBelow(collections.count)
      // Views lag most of the time, but always catch up eventually.
      if actors[index].queue.isEmpty || random.randomBool(Probability(2, in: 3)) {
        for shift in 0..<collections.count
        where deliver(collections[(first + shift) % collections.count], to: index) {
          return true
        }
      }
      if !actors[index].queue.isEmpty {
        reconcileNextKey(index)
        return true
      }
    }
    return false
  }

  private mutating func reconcileNextKey(_ index: Int) {
    let key = actors[index].queue.remove(at: random.randomBelow(actors[index].queue.count))
    for (collection, revision) in actors[index].awaitedRevisions.removeValue(forKey: key) ?? [:] {
      deliver(collection, to: index, upTo: revision)
    }
    actors[index].queue.removeAll { $0 == key }
    actors[index].view.syncedRevision = syncedRevision(of: index)
    var context = PlanContext(now: now, random: random.fork())
    context.savedState = actors[index].memories[key]
    context.podMetrics = actors[index].usageResponses.removeValue(forKey: key)
    context.externalCallOutcome = actors[index].callOutcomes.removeValue(forKey: key)
    let failures = conflictCount + rejections.count
    let reconcileNextKey = actors[index].reconciler.reconcile(
      key, in: actors[index].view, context: &context)
    if let wait = reconcileNextKey.requeueAfter {
      let due = WallTime(milliseconds: now.milliseconds + max(wait.milliseconds, 1))
      actors[index].timers.append((due, key))
    }
    if let usageRequest = reconcileNextKey.podMetricsRequest {
      actors[index].usageResponses[key] = PodMetricsResponse(to: usageRequest, usage, received: now)
      actors[index].enqueue(key)
    }
    if let call = reconcileNextKey.externalCall {
      guard let outcome = handleExternalCall(call, now) else { return restart(index) }
      actors[index].callOutcomes[key] = outcome
      actors[index].enqueue(key)
    }
    if let awaited = reconcileNextKey.awaitedRevision {
      for collection in actors[index].collections {
        requireRevision(collection, awaited, index, key)
      }
      actors[index].enqueue(key)
    }
    var steps = reconcileNextKey.steps
    if reconcileNextKey.order == .independent { steps.shuffle(using: &random) }
    let rejected = rejections.count
    for step in steps {
      guard commit(step, index, key, &context) else {
        actors[index].enqueue(key)
        if reconcileNextKey.order == .sequential { break }
        continue
      }
      if restartsAfterEachWrite { return restart(index) }
    }
    if conflictCount + rejections.count == failures {
      actors[index].memories[key] = context.savedState
    }
    guard rejections.count > rejected else { return }
    let explanation = actors[index].reconciler.reportRejection(
      rejections[rejected], of: key, in: actors[index].view, context: &context)
    for step in explanation.steps where !commit(step, index, key, &context) { return }
  }

  mutating func restart(_ index: Int) {
    var actor = ReconcilerState(
      reconciler: actors[index].reconciler, collections: actors[index].collections)
    let listed = actor.collections.flatMap { store.objects(in: $0) }
    actor.view = ClusterView(listed)
    actor.deliveredCount = log.mapValues(\.count)
    for object in listed {
      for key in actor.reconciler.affectedKeys(old: nil, new: object, in: actor.view) {
        actor.enqueue(key)
      }
    }
    actors[index] = actor
  }

  /// Returns the revision up to which the reconciler's view has received every change.
  private func syncedRevision(of index: Int) -> Int64 {
    var syncedRevision = revision
    for collection in actors[index].collections {
      let changes = log[collection] ?? []
      let deliveredCount = actors[index].deliveredCount[collection] ?? 0
      if deliveredCount < changes.count {
        syncedRevision = min(syncedRevision, changes[deliveredCount].revision - 1)
      }
    }
    return syncedRevision
  }

  private mutating func requireRevision(
    _ collection: KeyCollection, _ revision: Int64, _ index: Int, _ key: WorkKey
  ) {
    actors[index].awaitedRevisions[key, default: [:]][collection] =
      max(revision, actors[index].awaitedRevisions[key]?[collection] ?? 0)
  }

  private mutating func commit(
    _ step: WriteStep, _ index: Int, _ key: WorkKey, _ context: inout PlanContext
  ) -> Bool {
    do throws(WriteRejection) {
      let transaction = try registry.transaction(
        for: step, in: actors[index].view, context: &context)
      if transaction.writes.isEmpty { return true }
      guard let revision = send(transaction) else {
        conflictCount += 1
        return false
      }
      for write in transaction.writes {
        requireRevision(write.key.collection, revision, index, key)
      }
      return true
    } catch {
      rejections.append(error)
      return false
    }
  }

  /// Applies the transaction and returns its revision, or nil if a precondition fails.
  private mutating func send(_ transaction: ObjectTransaction) -> Int64? {
    do throws(ClusterView.CompareFailure) {
      try store.apply(transaction, at: revision + 1)
    } catch {
      return nil
    }
    revision += 1
    for write in transaction.writes {
      log[write.key.collection, default: []].append(
        Change(revision: revision, key: write.key, object: store[write.key]))
    }
    check(store, revision)
    return revision
  }

  /// Runs until the reconcilers and the nodes have nothing left to do.
  mutating func runUntilIdle(nodes: Bool = true, stepsMax: Int = 200_000) {
    for _ in 0..<stepsMax {
      if nodes, random.randomBool(Probability(1, in: 4)), stepNodes() { continue }
      if stepReconcilers() { continue }
      if nodes, stepNodes() { continue }
      return
    }
    preconditionFailure("no end after \(stepsMax) steps")
  }

  /// Runs at most the given number of steps.
  mutating func run(steps: Int) {
    for _ in 0..<steps {
      if random.randomBool(Probability(1, in: 4)), stepNodes() { continue }
      if !stepReconcilers() && !stepNodes() { return }
    }
  }
}
