import Base
import EtcdAPI
import Informers
import Objects
import ReconcilerKit
import Registry
import Schemas

/// One reconciler of a component, with its queue and what it has under way.
struct ReconcilerRunner: Sendable {
  let reconciler: any Reconciler
  /// Lowers its steps, in its own name.
  var registry: ObjectRegistry
  /// The name under which the cluster history shows its writes.
  let client: Bytes
  /// Those that must be fresh for it: what it reads, what admission reads, the candidates.
  var informers: [Int]
  var queue: WorkQueue<WorkKey>
  /// nil for one that elects nobody.
  var election: ElectionState?
  /// Plans and writes.
  private(set) var isActive = false
  /// Raised when it ceases to act: what was sent before is nothing to it any more.
  private(set) var term: UInt64 = 0
  private var runs: [WorkKey: PlanRun] = [:]
  /// The keys of runs with steps that are not sent yet, in the order of their plans.
  var unsent: [WorkKey] = []
  var keyStates: [WorkKey: WorkKeyState] = [:]
  /// The reconciler's own index of the view, while it acts.
  var viewIndex: (any ViewIndex)?
  /// Quarantined objects that `keys` and the index have not been given.
  var withheldKeys: Set<StoreKey> = []
  var inFlight = 0
  var counters = ReconcilerStatus.Counters()
  private let informerCount: Int

  init(
    _ reconciler: any Reconciler, registry: ObjectRegistry, informers: [Int], informerCount: Int
  ) {
    self.reconciler = reconciler
    self.registry = registry
    client = WriteOrigin.client(ofController: reconciler.name)
    self.informers = informers
    self.informerCount = informerCount
    queue = WorkQueue(informers: informerCount) { $0.namespace }
    election = reconciler.electsLeader ? .waiting(until: nil) : nil
  }

  var name: String { reconciler.name }
  var electsLeader: Bool { reconciler.electsLeader }

  /// The registry adds the version of each kind, and the subresource.
  var fieldManager: FieldManager {
    FieldManager(name: reconciler.fieldManager, operation: .update, apiVersion: "")
  }

  /// Whether a key may be planned now, with so many transactions under way at most.
  func mayPlan(commitsMax: Int) -> Bool { isActive && queue.depth > 0 && inFlight < commitsMax }

  /// Whether no key is ready or due, and no write is in flight.
  func isIdle(at now: Instant) -> Bool {
    queue.depth == 0 && inFlight == 0 && queue.nextDue.map { $0 > now } ?? true
  }

  // Each step asks every reconciler these two. They work in place: a look from outside would copy
  // the whole value.

  /// Takes the next key to plan; nil if there is none, or if `mayPlan` says no.
  mutating func dequeueKey(commitsMax: Int) -> WorkKey? {
    mayPlan(commitsMax: commitsMax) ? queue.dequeue() : nil
  }

  /// Takes the keys of the runs that had unsent steps when they were last looked at.
  mutating func drainUnsent() -> [WorkKey] {
    defer { if !unsent.isEmpty { unsent = [] } }
    return unsent
  }

  mutating func activate(on view: ClusterView) {
    isActive = true
    viewIndex = reconciler.makeIndex(of: view)
  }

  /// Drops keys and plans; what is under way will be answered to nobody.
  mutating func deactivate() {
    isActive = false
    term += 1
    queue.removeAll()
    runs = [:]
    keyStates = [:]
    viewIndex = nil
    unsent = []
    inFlight = 0
  }

  /// The process ends.
  mutating func shutDown() {
    deactivate()
    if election != nil { election = .waiting(until: nil) }
  }

  subscript(run key: WorkKey) -> PlanRun? {
    @inline(__always) get { runs[key] }
    _modify { yield &runs[key] }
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
