import Base
import EtcdAPI
import JSON
import Objects
import ReconcilerKit
import ReconcilerRuntimeCore
import Reconcilers

/// A control plane on the store of a `SimulationWorld`: processes with real reconcilers, hollow
/// nodes with the real agent, a user, and an observer that passes every revision to the checkers.
final class SimulatedControlPlane {
  enum ScheduledEvent {
    case start(process: Int)
    case tick(process: Int, incarnation: Int)
    case usage(process: Int, incarnation: Int, WaitingReconcileID, PodMetricsResponse.Outcome)
    case resume(process: Int)
    case nodeStart(Int)
    case nodeTick(Int)
    case nodeResume(Int)
    case user
    case fault
    case heal
  }

  unowned let world: SimulationWorld
  let plan: ControlPlaneFaultPlan
  private(set) var processes: [SimulatedProcess] = []
  private(set) var nodes: [SimulatedNode] = []
  private let scenario: any ClusterScenario
  /// The required events that have not occurred yet.
  private var milestones: [RequiredEvent]
  let user: SimulatedUser
  var observer = StoreHistoryObserver()
  var txnTracker = TxnTracker()
  var podNames: [String: String] = [:]
  var counters = ControlPlaneSimulation.Counters()
  private var observerClients: [SimulatedClient] = []
  private var checkers: [any HistoryChecker] = [
    SurgeChecker(), AvailabilityChecker(), DuplicateCreationChecker(), SingleNodePerPodChecker(),
    SingleChangePerCollectionChecker(), FinalizerChecker(), EvictionChecker(),
    ObjectInvariantChecker(), LeadershipChecker(),
  ]
  private var identities = PodNameUniquenessChecker()
  var isFaultFree = false
  private let log: ((String) -> Void)?

  init(
    world: SimulationWorld, plan: ControlPlaneFaultPlan, scenario: any ClusterScenario,
    random: inout PRNG, log: ((String) -> Void)?
  ) {
    self.world = world
    self.plan = plan
    self.log = log
    self.scenario = scenario
    milestones = scenario.milestones
    checkers += scenario.checkers
    user = SimulatedUser(actions: scenario.actions, random: random.fork())
    for group in plan.groups where !reconcilers(of: group).isEmpty {
      for copy in 1...2 {
        processes.append(
          SimulatedProcess(
            number: processes.count, identity: "\(group[0])-\(copy)",
            reconcilers: reconcilers(of: group), random: &random))
      }
    }
    for (number, name) in plan.nodes.enumerated() {
      nodes.append(
        SimulatedNode(number: number, name: name, hasExits: plan.hasExits, random: &random))
    }
  }

  /// The store's content at the last revision that the observer has received.
  var view: ClusterView { observer.view }

  var now: WallTime { world.queue.now.wall }

  /// Returns the reconcilers of a group. The names are those of the `--only` flag, and `others`
  /// means all reconcilers that no group names.
  private func reconcilers(of group: [String]) -> [any Reconciler] {
    let controllerManager = scenario.reconcilers
    return group.flatMap { name -> [any Reconciler] in
      switch name {
      case "controller-manager": return controllerManager
      case "scheduler":
        let followed = Set(controllerManager.flatMap(\.collections))
        return [Scheduler(kinds: Kind.all.filter { followed.contains(.objects($0)) })]
      case "others":
        let named = Set(plan.groups.flatMap { $0 })
        return controllerManager.filter { !named.contains($0.name) }
      default: return controllerManager.filter { $0.name == name }
      }
    }
  }

  // MARK: - The run

  func start() {
    startObserverWatches()
    for number in processes.indices {
      schedule(.start(process: number), after: .milliseconds(500 + world.random.randomBelow(1_500)))
    }
    for number in nodes.indices {
      schedule(.nodeStart(number), after: .milliseconds(500 + world.random.randomBelow(3_000)))
    }
    user.start(in: self)
    schedule(.fault, after: .milliseconds(3_000))
    schedule(.heal, after: plan.faultTime)
  }

  func schedule(_ event: ScheduledEvent, after delay: Duration) {
    world.queue.schedule(.control(event), after: delay)
  }

  func schedule(_ event: ScheduledEvent, at instant: Instant) {
    world.queue.schedule(.control(event), at: instant)
  }

  func handle(_ event: ScheduledEvent) {
    switch event {
    case .start(let number): processes[number].start(in: self)
    case .tick(let number, let incarnation): processes[number].tick(incarnation, in: self)
    case .usage(let number, let incarnation, let ticket, let outcome):
      processes[number].deliverUsage(outcome, for: ticket, incarnation: incarnation, in: self)
    case .resume(let number): processes[number].resume(in: self)
    case .nodeStart(let number): nodes[number].start(in: self)
    case .nodeTick(let number): nodes[number].tick(in: self)
    case .nodeResume(let number): nodes[number].resume(in: self)
    case .user: user.runIteration(in: self)
    case .fault: injectFault()
    case .heal: endFaults()
    }
  }

  func logEvent(_ source: String, _ text: String, _ fields: [[String]]) {
    guard let log else { return }
    let details = fields.map { $0.joined(separator: "=") }.joined(separator: " ")
    log("\(world.queue.now.milliseconds) \(source): \(text) \(details)")
  }

  // MARK: - Processes

  func scheduleProcessStart(of number: Int) {
    schedule(.start(process: number), after: .milliseconds(50 + world.random.randomBelow(2_000)))
  }

  func scheduleNodeStart(of number: Int, after delay: Duration) {
    schedule(.nodeStart(number), after: isFaultFree ? .milliseconds(100) : delay)
  }

  /// Pauses a process, sometimes for longer than its lease duration.
  func pauseProcess(_ number: Int) {
    guard processes[number].isRunning, !processes[number].isPaused else { return }
    processes[number].pause()
    counters.pauses += 1
    let pauseMax =
      world.random.randomBool(Probability(2, in: 3)) ? 2 * Int(plan.leaseSeconds) * 1_000 : 2_000
    schedule(
      .resume(process: number), after: .milliseconds(100 + world.random.randomBelow(pauseMax)))
  }

  // MARK: - Checks

  /// Watches every member, so that each revision is observed before a member compacts it, even with
  /// a short retention.
  private func startObserverWatches() {
    for host in world.hosts {
      let client = SimulatedClient(world: world, host: host.number, random: world.random.fork()) {
        [unowned self] event in
        guard case .delivered(_, let delivery) = event else { return }
        switch delivery {
        case .events(_, let events):
          handleEvents(events.filter { ($0.kv?.modRevision ?? 0) > observer.revision })
        case .compacted(let oldest):
          handleCompaction(from: oldest, at: host.number)
        case .ended(let status):
          world.violations.append("the observer's watch ends: \(status)")
        }
      }
      observerClients.append(client)
      startObserverWatch(from: StoreHistoryObserver.watch.startRevision, by: client)
    }
  }

  private func startObserverWatch(from revision: Int64, by client: SimulatedClient) {
    var watch = StoreHistoryObserver.watch
    watch.startRevision = revision
    client.perform(.watch(StoreWatchID(1), watch))
  }

  /// Restarts the observer's watch on a member after a compaction ended it. Records a violation
  /// unless the compacted revisions were already observed through another member.
  private func handleCompaction(from oldest: Int64, at host: Int) {
    guard oldest <= observer.revision + 1 else {
      world.violations.append("revision \(observer.revision + 1) is compacted and was never shown")
      return
    }
    startObserverWatch(from: observer.revision + 1, by: observerClients[host])
  }

  private func handleEvents(_ events: [Event]) {
    var observer = self.observer
    self.observer = StoreHistoryObserver()
    defer { self.observer = observer }
    do throws(JSONError) {
      try observer.applyEvents(events, times: world.revisionTimes, txnTracker: &txnTracker) {
        moment in
        if let log { log(moment.logLine) }
        if moment.changes.count(where: { $0.kind == .resourceQuota }) > 1 {
          counters.sharedCharges += 1
        }
        milestones.removeAll { moment.changes.contains(where: $0.isReached) }
        for number in checkers.indices {
          guard let problem = checkers[number].findViolation(moment) else { continue }
          world.violations.append(
            "\(type(of: checkers[number]).name) at revision \(moment.revision): \(problem)")
        }
      }
    } catch {
      world.violations.append("a value that is no JSON object: \(error)")
    }
  }

  /// Records which pods are now running on a node. `pods` maps each pod's UID to its name.
  func recordRunningPods(_ pods: [String: String], on node: String) {
    if let problem = identities.checkRunningPods(pods, on: node) {
      world.violations.append("\(PodNameUniquenessChecker.name): \(problem)")
    }
  }

  /// The differences between the current state and the expected end state.
  var differences: [String] {
    scenario.endStateDifferences(in: self)
      + EndStateDescription.orphanedResources(on: nodes, in: view)
      + milestones.map { "it never happened that \($0.name)" }
  }

}
