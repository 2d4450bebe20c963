import Base
import EtcdAPI
import Objects
import ReconcilerKit
import ReconcilerRuntimeCore

/// A simulated process that runs one `ControlComponent`. It can be started, killed after any
/// effect, paused, resumed and stopped gracefully.
final class SimulatedProcess {
  let number: Int
  let identity: String
  private let reconcilers: [any Reconciler]
  private(set) var component: ControlComponent?
  /// Incremented on each start and exit, so that events scheduled for an earlier process are
  /// ignored.
  private(set) var incarnation = 0
  /// Whether the process is paused as by SIGSTOP: effects and input are queued, while clocks and
  /// leases keep running.
  private(set) var isPaused = false
  private var inbox: [ControlComponent.Event] = []
  private var pendingEffects: [ControlComponent.Effect] = []
  private(set) var client: SimulatedClient?
  /// The leases of this incarnation, in the order granted.
  private var leases: [Int64] = []
  private var pendingTxns: [StoreCallID: Int] = [:]
  /// The number of Txns after which the process is killed or paused, just before the next one is
  /// sent. Writes to leader election keys do not count.
  var writesBeforeKill: Int?
  var writesBeforePause: Int?
  private let clock: SimulatedClock

  init(number: Int, identity: String, reconcilers: [any Reconciler], random: inout PRNG) {
    self.number = number
    self.identity = identity
    self.reconcilers = reconcilers
    clock = SimulatedClock(random: &random)
  }

  var isRunning: Bool { component != nil }

  // MARK: - Lifecycle

  func start(in cluster: SimulatedControlPlane) {
    guard component == nil else { return }
    incarnation += 1
    var configuration = ControlComponent.Configuration(
      identity: "\(identity)-\(incarnation)", reconcilers: reconcilers,
      entropy: cluster.world.random.next())
    configuration.leaseSeconds = cluster.plan.leaseSeconds
    configuration.plantedBug = cluster.plan.plantedBug
    let incarnation = incarnation
    client = SimulatedClient(world: cluster.world, random: cluster.world.random.fork()) {
      [unowned self, unowned cluster] event in
      guard self.incarnation == incarnation else { return }
      recordCallResult(event, in: cluster)
      deliver(.store(event), in: cluster)
    }
    component = ControlComponent(configuration)
    if cluster.plan.killBeforeWrite > 0, !cluster.isFaultFree {
      writesBeforeKill = cluster.plan.killBeforeWrite - 1
    }
    deliver(.start, in: cluster)
  }

  func kill(in cluster: SimulatedControlPlane) {
    guard component != nil else { return }
    endProcess()
    cluster.counters.kills += 1
    cluster.scheduleProcessStart(of: number)
  }

  private func endProcess() {
    component = nil
    incarnation += 1
    client?.stop()
    client = nil
    isPaused = false
    inbox = []
    pendingEffects = []
    leases = []
    pendingTxns = [:]
    writesBeforeKill = nil
    writesBeforePause = nil
  }

  func pause() {
    guard component != nil else { return }
    isPaused = true
    client?.pause()
  }

  func resume(in cluster: SimulatedControlPlane) {
    guard isPaused else { return }
    isPaused = false
    let incarnation = incarnation
    // First perform the effects from before the pause, then deliver the queued input, starting with
    // the events that the client had already passed on.
    perform(exchange(&pendingEffects, with: [])[...], in: cluster)
    let events = exchange(&inbox, with: [])
    for event in events where self.incarnation == incarnation { deliver(event, in: cluster) }
    guard self.incarnation == incarnation, !isPaused else { return }
    client?.resume()
    if self.incarnation == incarnation { deliver(.tick, in: cluster) }
  }

  /// Stops the process as SIGTERM does: it leaves its leader elections and exits.
  func stopGracefully(in cluster: SimulatedControlPlane) {
    deliver(.stop, in: cluster)
  }

  func tick(_ incarnation: Int, in cluster: SimulatedControlPlane) {
    guard self.incarnation == incarnation, !isPaused else { return }
    deliver(.tick, in: cluster)
  }

  func deliverUsage(
    _ outcome: PodMetricsResponse.Outcome, for ticket: WaitingReconcileID, incarnation: Int,
    in cluster: SimulatedControlPlane
  ) {
    if self.incarnation == incarnation { deliver(.usage(ticket, outcome), in: cluster) }
  }

  // MARK: - Events and effects

  private func deliver(_ event: ControlComponent.Event, in cluster: SimulatedControlPlane) {
    guard component != nil else { return }
    if isPaused { return inbox.append(event) }
    var effects: [ControlComponent.Effect] = []
    component?.step([event], at: clock.read(in: cluster), into: &effects)
    perform(effects[...], in: cluster)
  }

  private func perform(
    _ effects: ArraySlice<ControlComponent.Effect>, in cluster: SimulatedControlPlane
  ) {
    let incarnation = incarnation
    for (position, effect) in zip(effects.indices, effects) {
      if case .store(.call(_, .txn(let txn))) = effect, !txn.isElection,
        !countDownToFault(in: cluster)
      {
        if isPaused { pendingEffects += effects[position...] }
        return
      }
      if isPaused {
        pendingEffects.append(effect)
        continue
      }
      guard self.incarnation == incarnation else { return }
      perform(effect, in: cluster)
    }
  }

  /// Counts down to a planned kill or pause. Returns false if the write must not be sent, because
  /// the process is now dead or paused.
  private func countDownToFault(in cluster: SimulatedControlPlane) -> Bool {
    guard !isPaused else { return false }
    if let remaining = writesBeforeKill {
      writesBeforeKill = remaining - 1
      if remaining <= 0 {
        kill(in: cluster)
        return false
      }
    }
    if let remaining = writesBeforePause {
      writesBeforePause = remaining > 0 ? remaining - 1 : nil
      if remaining <= 0 {
        cluster.pauseProcess(number)
        return false
      }
    }
    return true
  }

  private func perform(_ effect: ControlComponent.Effect, in cluster: SimulatedControlPlane) {
    switch effect {
    case .store(let effect):
      if case .call(let id, .txn(let txn)) = effect {
        pendingTxns[id] = cluster.txnTracker.add(
          txn, by: .process(number, incarnation: incarnation), leases: leases)
        cluster.counters.writes += 1
      }
      if case .call(_, .range) = effect { cluster.counters.reads += 1 }
      client?.perform(effect)
    // A restarted process does not reuse its lease in the simulation, so the lease is not saved.
    case .saveLease, .setProblems: break
    case .delegate: preconditionFailure("a simulated component follows no webhooks")
    case .runExternalCall: preconditionFailure("no simulated reconciler has a program to run")
    case .requestUsage(let ticket, let query):
      cluster.schedule(
        .usage(process: number, incarnation: incarnation, ticket, cluster.queryPodMetrics(query)),
        after: .milliseconds(cluster.world.random.randomBelow(1_000)))
    case .wake(let instant):
      cluster.schedule(
        .tick(process: number, incarnation: incarnation), at: clock.simulationTime(of: instant))
    case .note(let logEvent): cluster.logEvent(identity, logEvent.text, logEvent.fields)
    case .stopped:
      endProcess()
      cluster.scheduleProcessStart(of: number)
    }
  }

  private func recordCallResult(_ event: StoreEvent, in cluster: SimulatedControlPlane) {
    guard case .completed(let id, let result) = event else { return }
    if case .leaseGrant(let grant) = result { leases.append(grant.id) }
    if let entry = pendingTxns.removeValue(forKey: id) {
      cluster.txnTracker.recordOutcome(entry, result)
    }
  }
}

extension TxnRequest {
  /// Whether the Txn only creates or deletes leader election keys.
  fileprivate var isElection: Bool {
    success.allSatisfy { operation in
      switch operation.request {
      case .put(let put): put.key.hasPrefix(Objects.KeyCollection.candidates.prefix)
      case .deleteRange(let delete): delete.key.hasPrefix(Objects.KeyCollection.candidates.prefix)
      case .range, .txn, nil: true
      }
    }
  }
}
