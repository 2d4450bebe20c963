import Base
import EtcdAPI
import Informers
import Objects
import ReconcilerKit
import Registry
import Schemas

/// The runtime state of one reconciler: its work queue, leader election and plans in progress.
///
/// A nonmutating call on an array element copies the element, and this one is large. Values that
/// are read often are therefore stored, and methods that are called often are `mutating`.
struct ReconcilerRunner: Sendable {
  let reconciler: any Reconciler
  let name: String
  let electsLeader: Bool
  /// The field manager for the reconciler's writes. The registry fills in the API version and the
  /// subresource for each write.
  let fieldManager: FieldManager
  /// Converts the reconciler's steps to transactions, with the reconciler as the writer.
  var registry: ObjectRegistry
  /// The client name that the cluster history shows for the reconciler's writes.
  let client: Bytes
  /// The informers that must be in sync: those of the reconciler, of admission and of the election.
  var informers: [Int]
  var queue: WorkQueue<WorkKey>
  /// Nil for a reconciler without leader election.
  var election: ElectionState?
  /// Whether the reconciler currently runs and writes.
  private(set) var isActive = false
  /// Incremented on each deactivation, so that responses to earlier requests are ignored.
  private(set) var term: UInt64 = 0
  /// The plans that wait to send a step or for a response.
  var runs: [WorkKey: PlanExecution] = [:]
  /// The keys whose plans have unsent steps, in planning order.
  var unsent: [WorkKey] = []
  var keyStates: [WorkKey: WorkKeyState] = [:]
  /// The reconciler's own index of the cache, while it is active.
  var viewIndex: (any ClusterViewIndex)?
  /// Quarantined objects that have not been passed to the reconciler or its index.
  var withheldKeys: Set<StoreKey> = []
  /// The objects whose keys are still to be queued after an election or a relist: the rest of one
  /// collection, and the collections that follow it.
  var objectsToQueue: ArraySlice<StoredObject> = []
  var collectionsToQueue: ArraySlice<KeyCollection> = []
  /// The leadership compares and the failure branch that all transactions with this fence share.
  @IndirectOptional var fencedRequest: (fence: LeaderFence, request: TxnRequest)?
  var inFlight = 0
  var counters = ReconcilerStatus.Counters()

  init(
    _ reconciler: any Reconciler, registry: ObjectRegistry, informers: [Int], informerCount: Int
  ) {
    self.reconciler = reconciler
    name = reconciler.name
    electsLeader = reconciler.electsLeader
    fieldManager = FieldManager(name: reconciler.fieldManager, operation: .update, apiVersion: "")
    self.registry = registry
    client = WriteOrigin.clientName(ofController: reconciler.name)
    self.informers = informers
    queue = WorkQueue(informers: informerCount) { $0.namespace }
    election = reconciler.electsLeader ? .waiting(until: nil) : nil
  }

  private mutating func canStartReconcile(commitsMax: Int) -> Bool {
    guard isActive, inFlight < commitsMax else { return false }
    return queue.depth > 0
  }

  mutating func isQueueingAllKeys() -> Bool {
    !objectsToQueue.isEmpty || !collectionsToQueue.isEmpty
  }

  /// Whether no key is ready, due or still to be queued, and no write is in flight.
  mutating func isIdle(at now: Instant) -> Bool {
    guard queue.depth == 0, inFlight == 0, !isQueueingAllKeys() else { return false }
    return queue.nextDue.map { $0 > now } ?? true
  }

  /// Queues the keys that are due. Returns whether there are keys to queue or to reconcile, or
  /// steps to send.
  mutating func prepareWork(at now: Instant) -> Bool {
    queue.fireDueTimers(now)
    if queue.depth > 0 || !unsent.isEmpty { return true }
    return isQueueingAllKeys()
  }

  /// Appends the times at which the runner needs a call of `step`.
  mutating func appendDeadlines(to deadlines: inout [Instant], now: Instant, commitsMax: Int) {
    if let deadline = election?.nextDeadline { deadlines.append(deadline) }
    if let deadline = queue.nextDue { deadlines.append(deadline) }
    // Wake up immediately if keys are still to be queued, or are left in the queue.
    if isQueueingAllKeys() { deadlines.append(now) }
    if canStartReconcile(commitsMax: commitsMax) { deadlines.append(now) }
  }

  mutating func dequeueKey(commitsMax: Int) -> WorkKey? {
    canStartReconcile(commitsMax: commitsMax) ? queue.dequeue() : nil
  }

  /// Removes and returns the keys whose plans had unsent steps when last checked.
  mutating func drainKeysWithUnsentSteps() -> [WorkKey] {
    defer { if !unsent.isEmpty { unsent = [] } }
    return unsent
  }

  /// Replaces `unsent` with those of the keys whose plans still have unsent steps.
  mutating func restoreKeysWithUnsentSteps(from keys: [WorkKey]) {
    unsent = []
    for key in keys where runs[key]?.steps.isEmpty == false { unsent.append(key) }
  }

  mutating func activate(on view: ClusterView) {
    isActive = true
    viewIndex = reconciler.makeIndex(of: view)
  }

  /// Drops all queued keys and plans. Responses to requests in flight are ignored.
  mutating func deactivate() {
    isActive = false
    term += 1
    queue.removeAll()
    (objectsToQueue, collectionsToQueue) = ([], [])
    runs = [:]
    keyStates = [:]
    viewIndex = nil
    unsent = []
    inFlight = 0
  }

  mutating func shutDown() {
    deactivate()
    if election != nil { election = .waiting(until: nil) }
  }

  var status: ReconcilerStatus {
    var counters = counters
    counters.adds = queue.addCount
    counters.retries = queue.retryCount
    return ReconcilerStatus(
      name: name, electsLeader: electsLeader, isLeading: election?.isLeading ?? false,
      isActive: isActive, queueDepth: queue.depth, counters: counters)
  }
}
