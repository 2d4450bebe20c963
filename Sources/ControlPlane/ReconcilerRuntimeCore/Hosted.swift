import Base
import EtcdAPI
import Informers
import Objects
import ReconcilerKit
import Registry
import Schemas

/// One reconciler of a component, with its queue and what it has under way.
struct Hosted: Sendable {
  let reconciler: any Reconciler
  /// Lowers its steps, in its own name.
  var registry: ObjectRegistry
  /// The name under which the cluster history shows its writes.
  let client: Bytes
  /// Those that must be fresh for it: what it reads, what admission reads, the candidates.
  var informers: [Int]
  var queue: WorkQueue<WorkKey>
  /// nil for one that elects nobody.
  var candidacy: Candidacy?
  /// Plans and writes.
  private(set) var isActing = false
  /// Raised when it ceases to act: what was sent before is nothing to it any more.
  private(set) var term: UInt64 = 0
  private var runs: [WorkKey: PlanRun] = [:]
  /// The keys of runs with steps that are not sent yet, in the order of their plans.
  var unsent: [WorkKey] = []
  var recollections: [WorkKey: Recollection] = [:]
  /// The reconciler's own index of the view, while it acts.
  var viewIndex: (any ViewIndex)?
  /// Quarantined objects that `keys` and the index have not been given.
  var withheld: Set<StoreKey> = []
  var inFlight = 0
  var tally = ReconcilerStatus.Tally()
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
    candidacy = reconciler.electsLeader ? .waiting(until: nil) : nil
  }

  var name: String { reconciler.name }
  var electsLeader: Bool { reconciler.electsLeader }

  /// The registry adds the version of each kind, and the subresource.
  var fieldManager: FieldManager {
    FieldManager(name: reconciler.fieldManager, operation: .update, apiVersion: "")
  }

  /// Whether a key may be planned now, with so many transactions under way at most.
  func mayPlan(commitsMax: Int) -> Bool { isActing && queue.depth > 0 && inFlight < commitsMax }

  /// Whether no key is ready or due, and no write is in flight.
  func isIdle(at now: Instant) -> Bool {
    queue.depth == 0 && inFlight == 0 && queue.nextDue.map { $0 > now } ?? true
  }

  // Each step asks every reconciler these two. They work in place: a look from outside would copy
  // the whole value.

  /// Takes the next key to plan; nil if there is none, or if `mayPlan` says no.
  mutating func takeKey(commitsMax: Int) -> WorkKey? {
    mayPlan(commitsMax: commitsMax) ? queue.take() : nil
  }

  /// Takes the keys of the runs that had unsent steps when they were last looked at.
  mutating func takeUnsent() -> [WorkKey] {
    defer { if !unsent.isEmpty { unsent = [] } }
    return unsent
  }

  mutating func beginActing(on view: ClusterView) {
    isActing = true
    viewIndex = reconciler.index(of: view)
  }

  /// Drops keys and plans; what is under way will be answered to nobody.
  mutating func ceaseActing() {
    isActing = false
    term += 1
    queue.removeAll()
    runs = [:]
    recollections = [:]
    viewIndex = nil
    unsent = []
    inFlight = 0
  }

  /// The process ends.
  mutating func retire() {
    ceaseActing()
    if candidacy != nil { candidacy = .waiting(until: nil) }
  }

  subscript(run key: WorkKey) -> PlanRun? {
    @inline(__always) get { runs[key] }
    _modify { yield &runs[key] }
  }

  var status: ReconcilerStatus {
    var tally = tally
    tally.adds = queue.addCount
    tally.retries = queue.retryCount
    return ReconcilerStatus(
      name: name, electsLeader: electsLeader, isLeading: candidacy?.isLeading ?? false,
      isActing: isActing, depth: queue.depth, tally: tally)
  }
}
