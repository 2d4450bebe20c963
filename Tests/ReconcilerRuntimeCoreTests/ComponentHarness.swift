import Base
import EtcdAPI
import JSON
import Objects
import ReconcilerKit
import ReconcilerRuntimeCore
import Registry

/// Keeps as many desired pods on each node as the node's report requests. It is the smallest
/// reconciler whose mistakes are visible, because each pod that it creates has a new name.
struct PodCountReconciler: Reconciler {
  var name = "filler"
  var electsLeader = true
  var batchesChanges = false
  var collections: [Objects.KeyCollection] { [.nodes] }
  var order = ReconcilePlan.StepOrder.independent
  /// The name prefix of the nodes that it manages.
  var prefix = ""

  func affectedKeys(old: StoredObject?, new: StoredObject?, in view: ClusterView) -> [WorkKey] {
    switch (new ?? old)?.key {
    case .actualNode(let node), .desiredPod(let node, _):
      node.hasPrefix(prefix) ? [.key(.actualNode(node))] : []
    case .object, .grant, .actualPod, .heartbeat, .candidate, .policy, .balancer, .allocation,
      .actualProxy, .actualBalancer, .desiredIngress, .actualIngress,
      .desiredVolume, .actualVolume, .record,
      .drain, nil:
      []
    }
  }

  func reconcile(_ key: WorkKey, in view: ClusterView, context: inout PlanContext) -> ReconcilePlan
  {
    guard case .key(.actualNode(let node)) = key else { return .nothing }
    let desired = Int(view[.actualNode(node)]?.json["want"]?.int64 ?? 0)
    let pods = view.entries(ofNode: node).filter {
      if case .desiredPod = $0.key { true } else { false }
    }
    if pods.count > desired {
      return ReconcilePlan(pods.dropFirst(desired).map { WriteStep([.remove($0)]) }, order: order)
    }
    return ReconcilePlan(
      (pods.count..<desired).map { _ in
        let uid = String(context.random.next(), radix: 16)
        return WriteStep([.put(.desiredPod(node: node, uid: uid), JSONObject(), from: nil)])
      }, order: order)
  }
}

/// A component's process on the model store, which performs its calls and serves its watches.
final class Process {
  enum Delivery {
    /// The call is applied and gets a response.
    case immediate
    /// The call is not sent, and waits in `heldCalls`.
    case held
    /// The call is applied, but its response is lost.
    case responseLost
    /// The call is never applied, and its outcome is reported as unknown.
    case requestLost
  }

  let harness: ComponentHarness
  var component: ControlComponent
  var isAlive = true
  /// Whether the process is suspended (SIGSTOP), so that it receives and does nothing.
  var isPaused = false
  var hasStopped = false
  var notes: [LogMessage] = []
  var problems: [OperationalProblem] = []
  var wakeAt: Instant?
  /// Decides how each call is delivered. Commits and campaigns are transactions.
  var delivery: (StoreCall) -> Delivery = { _ in .immediate }
  /// Returns the status with which the store rejects a call, if any.
  var rejection: (StoreCall) -> EtcdStatus? = { _ in nil }
  /// Runs after a call is applied, before its response is delivered.
  var afterCall: (StoreCall) -> Void = { _ in }
  /// All leases that the process was ever granted.
  private(set) var leases: Set<Int64> = []
  /// The lease that a restarted process would find.
  private(set) var savedLease: Int64?
  var tickets: [WaitingReconcileID] = []
  var delegated: [(ticket: RemoteAdmissionRequestID, step: DelegatedAdmissionRequest)] = []
  var heldCalls: [(StoreCallID, StoreCall)] = []
  /// The calls that the component has abandoned, and that the store may still receive.
  private var lost: [StoreCall] = []
  /// Returns whether the watch of a prefix currently delivers nothing.
  var isMuted: (Bytes) -> Bool = { _ in false }
  /// The number of revisions by which the member that serves the nodes' watch lags.
  var lag: Int64 = 0
  /// Whether watches deliver only one revision per round.
  var deliversSlowly = false
  private(set) var progressRequests = 0
  private var events: [ControlComponent.Event] = [.start]
  private var watches: [StoreWatchID: Watch] = [:]
  private var order: [StoreWatchID] = []
  var watchCount: Int { watches.count }

  private struct Watch {
    let request: WatchCreateRequest
    var next: Int64
    var needsProgress = false
  }

  init(_ harness: ComponentHarness, _ configuration: ControlComponent.Configuration) {
    self.harness = harness
    component = ControlComponent(configuration)
  }

  /// Serves the watches, then steps the component with all pending events. Returns false if there
  /// were none.
  func runOnce() -> Bool {
    guard isAlive, !isPaused, !hasStopped else { return false }
    serveWatches()
    if let wakeAt, wakeAt <= harness.now {
      self.wakeAt = nil
      events.append(.tick)
    }
    guard !events.isEmpty else { return false }
    var effects: [ControlComponent.Effect] = []
    let batch = events
    events = []
    component.step(batch, at: harness.moment, into: &effects)
    for effect in effects where isAlive { perform(effect) }
    return true
  }

  func send(_ event: ControlComponent.Event) { events.append(event) }

  /// Sends the held calls, or those at the given indexes.
  func release(_ indexes: [Int]? = nil) {
    let released = heldCalls
    heldCalls = []
    for (index, (id, call)) in released.enumerated() {
      if let indexes, !indexes.contains(index) {
        heldCalls.append((id, call))
      } else {
        events.append(.store(.completed(id, harness.response(call, of: self))))
      }
    }
  }

  /// Ends the held calls with an unknown outcome.
  func loseHeldCalls() {
    for (id, _) in heldCalls { events.append(.store(.completed(id, .unknown))) }
    heldCalls = []
  }

  /// Like `loseHeldCalls`, but the calls reach the store at the next call of this method.
  func loseHeldCallsUntilLater() {
    for call in lost { _ = harness.response(call, of: self) }
    lost = heldCalls.map { $0.1 }
    loseHeldCalls()
  }

  /// The store ends all watches.
  func endWatches(_ status: EtcdStatus) {
    for id in order { events.append(.store(.delivered(id, .ended(status)))) }
    for id in order { end(id) }
  }

  private func perform(_ effect: ControlComponent.Effect) {
    switch effect {
    case .store(.call(let id, let call)): deliver(id, call)
    case .store(.watch(let id, let request)):
      watches[id] = Watch(request: request, next: request.startRevision)
      order.append(id)
    case .store(.cancelWatch(let id)): end(id)
    case .store(.requestProgress(let id)):
      progressRequests += 1
      watches[id]?.needsProgress = true
    case .saveLease(let lease): savedLease = lease
    case .setProblems(let current): problems = current
    case .delegate(let ticket, let step): delegated.append((ticket, step))
    case .requestUsage(let ticket, _), .runExternalCall(let ticket, _): tickets.append(ticket)
    case .wake(let at): wakeAt = min(wakeAt ?? at, at)
    case .note(let note): notes.append(note)
    case .stopped: hasStopped = true
    }
  }

  private func deliver(_ id: StoreCallID, _ call: StoreCall) {
    if let status = rejection(call) {
      events.append(.store(.completed(id, .rejected(status))))
      return
    }
    switch delivery(call) {
    case .immediate:
      let result = harness.response(call, of: self)
      if case .leaseGrant(let response) = result { leases.insert(response.id) }
      afterCall(call)
      events.append(.store(.completed(id, result)))
    case .held: heldCalls.append((id, call))
    case .responseLost:
      _ = harness.response(call, of: self)
      events.append(.store(.completed(id, .unknown)))
    case .requestLost: events.append(.store(.completed(id, .unknown)))
    }
  }

  private func end(_ id: StoreWatchID) {
    watches[id] = nil
    order.removeAll { $0 == id }
  }

  private func serveWatches() {
    for id in order {
      guard let watch = watches[id], !isMuted(watch.request.key) else { continue }
      let isLagging = watch.request.key.hasPrefix("/nodes/")
      let known = harness.store.revision - (isLagging ? lag : 0)
      guard
        let events = harness.store.events(of: watch.request, from: watch.next, upTo: known)
      else {
        self.events.append(.store(.delivered(id, .compacted(oldest: harness.store.compacted))))
        end(id)
        continue
      }
      let end = deliversSlowly ? events.first?.kv?.modRevision : events.last?.kv?.modRevision
      if let end {
        watches[id]?.next = end + 1
        let delivered = events.filter { $0.kv.map { $0.modRevision <= end } ?? false }
        self.events.append(.store(.delivered(id, .events(revision: end, delivered))))
        if delivered.count < events.count { continue }
      }
      if watch.needsProgress {
        watches[id]?.needsProgress = false
        watches[id]?.next = max(watch.next, known + 1)
        self.events.append(.store(.delivered(id, .events(revision: known, []))))
      }
    }
  }
}

/// The model store, the processes and their shared clock.
final class ComponentHarness {
  var store = ModelStore()
  var now = Instant(nanoseconds: 1_000_000_000)
  private(set) var processes: [Process] = []
  /// The index of the process that wrote each revision.
  private(set) var writers: [Int64: Int] = [:]

  var moment: ClockReading {
    ClockReading(
      instant: now, wall: WallTime(milliseconds: 1_700_000_000_000 + now.nanoseconds / 1_000_000))
  }

  func start(
    _ reconcilers: [any Reconciler] = [PodCountReconciler()],
    _ change: (inout ControlComponent.Configuration) -> Void = { _ in }
  ) -> Process {
    var configuration = ControlComponent.Configuration(
      identity: "process-\(processes.count)", reconcilers: reconcilers,
      entropy: UInt64(processes.count) + 1)
    change(&configuration)
    let process = Process(self, configuration)
    processes.append(process)
    return process
  }

  func response(_ call: StoreCall, of process: Process) -> StoreResult {
    let before = store.revision
    let response = store.respond(call, now: now)
    if case .txn = call, store.revision > before {
      writers[store.revision] = processes.firstIndex { $0 === process }
    }
    return response
  }

  /// Runs all processes until they are idle, without advancing the time.
  func settle() {
    var rounds = 0
    while processes.map({ $0.runOnce() }).contains(true) {
      rounds += 1
      precondition(rounds < 10_000, "the processes never rest")
    }
  }

  /// Advances the time, from one deadline to the next.
  func advance(_ duration: Duration) {
    let end = now + duration
    settle()
    while true {
      let due = processes.filter { $0.isAlive && !$0.isPaused && !$0.hasStopped }
        .compactMap(\.wakeAt)
      let next = (due + Array(store.leases.values)).filter { $0 > now }.min() ?? end
      now = min(next, end)
      store.expire(now: now)
      settle()
      if now >= end { return }
    }
  }

  func setDesiredCount(_ count: Int, on node: String = "n1") {
    store.put(.actualNode(node), Bytes("{\"want\":\(count)}"))
  }

  func pods(on node: String = "n1") -> [KeyValue] {
    store.keys(under: Bytes("/nodes/\(node)/desired/pods/"))
  }

  /// The number of pods that were ever created.
  var createdPodCount: Int {
    store.history.flatMap(\.events).filter { event in
      guard let value = event.kv, event.type == .put, case .desiredPod? = StoreKey(value.key) else {
        return false
      }
      return value.createRevision == value.modRevision
    }.count
  }
}
