import Base
import JSON
import Objects
import ReconcilerKit
import Registry
import Testing

@testable import Reconcilers

/// An in-memory cluster for tests. Tests write objects, reconcilers plan, the registry builds
/// transactions, and the view applies them.
struct NodeScenario {
  private(set) var view = ClusterView()
  private(set) var revision: Int64 = 100
  private(set) var context: PlanContext
  /// The steps that `runUntilIdle` committed, in order.
  private(set) var committed: [WriteStep] = []
  private(set) var rejections: [WriteRejection] = []
  /// The shortest requeue delay that a plan has requested since `runUntilIdle` was last called.
  private(set) var requeueAfter: Duration?
  private var registry = ObjectRegistry(writer: "tester")
  private let reconcilers: [any Reconciler]
  private var queue: [WorkItem] = []
  /// The index of each reconciler, maintained as in a real component.
  private var indexes: [(any ClusterViewIndex)?]

  private var writtenBytes = 0

  struct Cost {
    let visits: Int
    let writtenBytes: Int
  }

  private struct WorkItem: Hashable {
    let reconciler: Int
    let key: WorkKey
  }

  static let start = WallTime(milliseconds: 1_700_000_000_000)

  init(_ reconcilers: [any Reconciler] = [], seed: UInt64 = 1) {
    self.reconcilers = reconcilers
    indexes = reconcilers.map { $0.makeIndex(of: ClusterView()) }
    context = PlanContext(now: Self.start, random: PRNG(seed: seed))
    put(
      .object(ObjectKey(.namespace, name: "default")),
      [
        "apiVersion": "v1", "kind": "Namespace", "metadata": ["name": "default", "uid": "ns"],
        "status": ["phase": "Active"],
      ])
  }

  var now: WallTime { context.now }

  /// Returns the cost since the previous call.
  mutating func resetCost() -> Cost {
    defer { (view.scannedObjectCount, writtenBytes) = (Guarded(0), 0) }
    return Cost(visits: view.scannedObjectCount?.withLock { $0 } ?? 0, writtenBytes: writtenBytes)
  }

  mutating func advance(_ duration: Duration) {
    context = PlanContext(
      now: WallTime(milliseconds: now.milliseconds + duration.milliseconds),
      random: context.random)
  }

  // MARK: - External writes

  mutating func put(_ key: StoreKey, _ json: JSONValue) {
    revision += 1
    let object = StoredObject(
      key: key, json: json.object ?? JSONObject(),
      createRevision: view[key]?.createRevision ?? revision, modRevision: revision)
    let old = view.put(object)
    notify(old: old, new: object)
  }

  mutating func put(_ json: JSONValue) {
    let meta = ObjectMeta(of: json.object ?? JSONObject())
    guard let name = json["kind"]?.string, let kind = Kind.all.first(where: { $0.name == name })
    else { preconditionFailure("a kept kind") }
    put(.object(ObjectKey(kind, namespace: meta.namespace, name: meta.name)), json)
  }

  mutating func remove(_ key: StoreKey) {
    revision += 1
    let old = view.remove(key)
    notify(old: old, new: nil)
  }

  /// Writes a node's heartbeat and report, as its agent would.
  mutating func startAgent(_ node: String, _ report: JSONValue = nodeReport()) {
    put(.heartbeat(node), [:])
    if view[.actualNode(node)] == nil { put(.actualNode(node), report) }
  }

  /// Applies an intent as a user's command would.
  mutating func applyAsUser(_ intent: WriteIntent) throws {
    try apply(WriteStep([intent]))
  }

  /// Creates a Pod through the registry, so with defaults and a new uid.
  mutating func create(_ pod: JSONValue) throws {
    let meta = pod["metadata"]?.replacing("uid", nil)
    let manifest = pod.replacing("metadata", meta).replacing("status", nil)
    try applyAsUser(.create(.pod, manifest.object ?? JSONObject()))
  }

  // MARK: - Planning

  func plan(_ reconciler: some Reconciler, _ key: WorkKey) -> ReconcilePlan {
    var context = context
    return reconciler.reconcile(key, in: view, context: &context)
  }

  /// Converts a step to a transaction and applies it, as a component and the store do.
  mutating func apply(_ step: WriteStep) throws {
    let transaction = try registry.transaction(for: step, in: view, context: &context)
    guard !transaction.writes.isEmpty else { return }
    let before = transaction.writes.map { view[$0.key] }
    revision += 1
    try view.apply(transaction, at: revision)
    committed.append(step)
    for case .put(_, let value) in transaction.writes { writtenBytes += value.count }
    for (old, write) in zip(before, transaction.writes) {
      notify(old: old, new: view[write.key])
    }
  }

  /// Plans and commits until nothing is left to do.
  mutating func runUntilIdle() {
    requeueAfter = nil
    committed = []
    var rounds = 0
    while !queue.isEmpty {
      rounds += 1
      guard rounds < 20_000 else {
        Issue.record("the reconcilers never come to rest")
        return
      }
      let work = queue.remove(at: context.random.randomBelow(queue.count))
      context.index = indexes[work.reconciler].take()
      let plan = reconcilers[work.reconciler].reconcile(work.key, in: view, context: &context)
      indexes[work.reconciler] = context.index.take()
      if let wait = plan.requeueAfter { requeueAfter = min(requeueAfter ?? wait, wait) }
      if plan.requeueAfter == .zero { add(work) }
      for step in plan.steps {
        do {
          try apply(step)
        } catch let rejection as WriteRejection {
          rejections.append(rejection)
        } catch {
          add(work)
          break
        }
      }
    }
  }

  /// Queues all keys again, as after a restart.
  ///
  /// Not optimised: Swift 6.3.1 -O crashes in it (CopyToBorrowOptimization).
  @_optimize(none)
  mutating func resyncAll() {
    for object in Self.everything(in: view) { enqueue(old: nil, new: object) }
  }

  private static func everything(in view: ClusterView) -> [StoredObject] {
    let collections: [KeyCollection] = [.objects(.node), .objects(.pod), .nodes]
    return collections.flatMap { Array(view.objects(in: $0)) }
  }

  private mutating func notify(old: StoredObject?, new: StoredObject?) {
    for index in indexes.indices { indexes[index]?.update(old: old, new: new, in: view) }
    enqueue(old: old, new: new)
  }

  // Inlined above with a constant nil, it crashes Swift 6.3.1's optimizer.
  @inline(never)
  private mutating func enqueue(old: StoredObject?, new: StoredObject?) {
    for (index, reconciler) in reconcilers.enumerated() {
      let collection = (new ?? old)?.key.collection
      guard let collection, reconciler.collections.contains(collection) else { continue }
      for key in reconciler.affectedKeys(old: old, new: new, in: view) {
        add(WorkItem(reconciler: index, key: key))
      }
    }
  }

  private mutating func add(_ work: WorkItem) {
    if !queue.contains(work) { queue.append(work) }
  }

  // MARK: - Queries

  func pod(_ name: String) -> StoredObject? {
    view[ObjectKey(.pod, namespace: "default", name: name)]
  }

  func node(_ name: String) -> StoredObject? { view[ObjectKey(.node, name: name)] }

  var schedulerIndex: SchedulerState? { indexes.lazy.compactMap { $0 as? SchedulerState }.first }

  /// The reasons of the events that were committed.
  var events: [String] { committed.compactMap { $0.event?.reason } }
}

extension StoredObject {
  func condition(_ type: String) -> JSONValue? {
    json["status"]?["conditions"]?.array?.first { $0["type"]?.string == type }
  }
}

/// Returns an agent's report of its node.
func nodeReport(
  cpu: String = "4", memory: String = "8Gi", pods: String = "110", ready: String = "True"
) -> JSONValue {
  [
    "apiVersion": "v1", "kind": "Node",
    "status": [
      "capacity": ["cpu": .string(cpu), "memory": .string(memory), "pods": .string(pods)],
      "allocatable": ["cpu": .string(cpu), "memory": .string(memory), "pods": .string(pods)],
      "addresses": [["type": "InternalIP", "address": "10.0.0.1"]],
      "conditions": [
        ["type": "Ready", "status": .string(ready)], ["type": "MemoryPressure", "status": "False"],
        ["type": "DiskPressure", "status": "False"], ["type": "PIDPressure", "status": "False"],
      ],
      "nodeInfo": ["operatingSystem": "linux", "architecture": "amd64"],
    ],
  ]
}

/// A Node object with its resources.
func nodeObject(
  _ name: String, cpu: String = "4", memory: String = "8Gi", pods: String = "110",
  labels: JSONValue = [:], spec: JSONValue = [:]
) -> JSONValue {
  [
    "apiVersion": "v1", "kind": "Node",
    "metadata": ["name": .string(name), "uid": .string("uid-\(name)"), "labels": labels],
    "spec": spec,
    "status": [
      "allocatable": ["cpu": .string(cpu), "memory": .string(memory), "pods": .string(pods)],
      "conditions": [["type": "Ready", "status": "True"]],
    ],
  ]
}

/// Returns a Pod with one container. Its uid is `uid-<name>` by default.
func podObject(
  _ name: String, node: String? = nil, requests: JSONValue = [:], meta: JSONValue = [:],
  spec: JSONValue = [:], status: JSONValue = ["phase": "Pending"]
) -> JSONValue {
  var metadata = JSONObject()
  metadata["name"] = .string(name)
  metadata["namespace"] = "default"
  metadata["uid"] = .string("uid-\(name)")
  for member in meta.object?.members ?? [] { metadata[member.name] = member.value }
  var all = JSONObject()
  all["containers"] = [["name": "c", "image": "a:1", "resources": ["requests": requests]]]
  all["schedulerName"] = "default-scheduler"
  if let node { all["nodeName"] = .string(node) }
  for member in spec.object?.members ?? [] { all[member.name] = member.value }
  return [
    "apiVersion": "v1", "kind": "Pod", "metadata": .object(metadata), "spec": .object(all),
    "status": status,
  ]
}

/// Returns a node's report of a pod.
func podReport(
  _ phase: String, ready: String = "False", revision: Int64 = 0, running: Bool = false,
  more: JSONValue = [:]
) -> JSONValue {
  let state: JSONValue =
    running ? ["running": ["startedAt": "2023-11-14T22:13:10Z"]] : ["terminated": ["exitCode": 0]]
  var status = JSONObject()
  status["phase"] = .string(phase)
  status["startTime"] = "2023-11-14T22:13:09Z"
  status["conditions"] = [
    ["type": "Initialized", "status": "True"],
    ["type": "Ready", "status": .string(ready), "lastTransitionTime": "2023-11-14T22:13:11Z"],
    ["type": "ContainersReady", "status": .string(ready)],
  ]
  status["containerStatuses"] = [["name": "c", "restartCount": 0, "state": state]]
  for member in more.object?.members ?? [] { status[member.name] = member.value }
  return [
    "apiVersion": "v1", "kind": "Pod", "desiredRevision": .number(JSONNumber(revision)),
    "status": .object(status),
  ]
}
