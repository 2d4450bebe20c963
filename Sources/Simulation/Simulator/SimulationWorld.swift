import Base
import EtcdAPI
import Raft
import StoreClientCore
import StoreServerCore

/// Real store members and their clients, driven by one clock, one random source and one event
/// queue. Nothing else affects a run, so a seed replays exactly.
final class SimulationWorld {
  enum ScheduledEvent {
    case tick(host: Int, incarnation: Int)
    case resume(host: Int, incarnation: Int)
    case disk(host: Int, incarnation: Int)
    case frame(SimulatedFrame)
    case disconnected(host: Int, peer: Int, connection: Int)
    case connect(Int, Int)
    case request(host: Int, incarnation: Int, connection: Int, ClientEvent)
    case reply(connection: Int, Reply)
    case lost(connection: Int)
    case client(Int, SimulatedClient.ScheduledEvent)
    case act(user: Int)
    case openWatch(watcher: Int)
    case moveWatch(watcher: Int)
    case fault
    case start(host: Int)
    case unpause(host: Int)
    case heal
    case sample
    case administer
    case saveBackup
    case corrupt
    case script(timer: Int)
    case control(SimulatedControlPlane.ScheduledEvent)
  }

  /// A message or final status on a client's stream.
  enum Reply {
    case message(stream: UInt32, Bytes, isLast: Bool)
    case end(stream: UInt32, EtcdStatus)

    /// The final status, or OK for a message.
    var status: EtcdStatus { if case .end(_, let status) = self { status } else { .ok } }
  }

  let plan: FaultPlan
  let misbehavior: StoreSimulation.EnvironmentBug?
  var queue = EventQueue<ScheduledEvent>()
  var random: PRNG
  var trace = TraceHash()
  var hosts: [SimulatedHost]
  var links: [[SimulatedLink]]
  var connections: [ClientConnection] = []
  /// The store clients of users, watchers, processes, nodes and observers. Each restart adds one.
  var clients: [SimulatedClient] = []
  /// The deliberate bug that is enabled in every client.
  var clientBug: ClientPlantedBug?
  var users: [SimulatedStoreUser]
  var watchers: [SimulatedWatcher]
  var history = ClientHistory()
  var renewals: [(lease: Int64, began: Instant)] = []
  var states = StateHashChecker()
  var leaders = LeaderChecker()
  var retention: RetentionChecker
  var violations: [String] = []
  var counters = StoreSimulation.Counters()
  /// Whether the fault phase has ended. Afterwards, no faults are injected and the simulated users
  /// start no new calls.
  var isFaultFree = false
  var faultFreeSince: Instant?
  var nextValue = 0
  var knownLeases: [Int64] = []
  var nextLease: Int64 = 1
  /// When each revision was first applied.
  var revisionTimes: [Instant] = []
  var control: SimulatedControlPlane?
  /// Replaces members, in the runs that test replacement.
  var administrator: SimulatedAdministrator?
  var disaster: DisasterRecoveryScenario?
  var corruption: CorruptionScenario?
  var access: AccessScenario?
  var diskScenario: DiskFaultScenario?
  /// Whether the clients' history has been checked. Later revisions are not recorded.
  var isHistoryChecked = false
  /// Whether each start of a member uses a randomly chosen encryption key, or none.
  var changesKeys = false

  convenience init(seed: UInt64, misbehavior: StoreSimulation.EnvironmentBug?) {
    var random = PRNG(seed: seed)
    let plan = FaultPlan(random: &random)
    self.init(plan: plan, random: random, misbehavior: misbehavior)
  }

  init(plan: FaultPlan, random: PRNG, misbehavior: StoreSimulation.EnvironmentBug?) {
    self.misbehavior = misbehavior
    var random = random
    let size = plan.memberCount
    self.plan = plan
    hosts = (0..<size).map { SimulatedHost(number: $0, plan: plan, random: &random) }
    for host in hosts {
      host.disk.misbehavior = misbehavior
      if misbehavior == .historyHoarded { host.configuration.limits.autoCompaction = .off }
    }
    links = Array(repeating: Array(repeating: SimulatedLink(), count: size), count: size)
    users = (0..<plan.clientCount).map { _ in SimulatedStoreUser(random: random.fork()) }
    watchers = plan.watches.map { SimulatedWatcher(request: $0, random: random.fork()) }
    self.random = random
    retention = RetentionChecker(retention: plan.retention)
    history.watches = plan.watches.map { WatchRecord(request: $0, start: 1) }
  }

  // MARK: - The run

  /// Schedules the members' starts, the first fault and the first state sample.
  func startStore() {
    for host in hosts.indices { queue.schedule(.start(host: host), after: .milliseconds(host)) }
    queue.schedule(.fault, after: .milliseconds(1_500))
    queue.schedule(.sample, after: .milliseconds(2_000))
  }

  func run() {
    startStore()
    for user in users.indices { queue.schedule(.act(user: user), after: .milliseconds(900)) }
    for watcher in watchers.indices {
      queue.schedule(.openWatch(watcher: watcher), after: .milliseconds(500 + 10 * watcher))
    }
    queue.schedule(.heal, after: plan.faultTime)
    runUntil(.start + plan.faultTime + plan.healingTime)
    corruption?.waitForLastRepair()
    administrator?.checkReplacementCompletes()
    runFinalChecks()
  }

  /// Processes events until `end` or until a condition holds. Returns whether it holds.
  @discardableResult
  func runUntil(_ end: Instant, _ isDone: () -> Bool = { false }) -> Bool {
    while violations.isEmpty {
      if isDone() { return true }
      guard queue.now < end, let event = queue.next() else { return isDone() }
      trace.add(UInt64(bitPattern: queue.now.nanoseconds))
      handle(event)
    }
    return false
  }

  private func handle(_ event: ScheduledEvent) {
    switch event {
    case .tick(let host, let incarnation): tickMember(host, incarnation)
    case .resume(let host, let incarnation): deliverResumeEvent(host, incarnation)
    case .disk(let host, let incarnation): runNextDiskOperation(host, incarnation)
    case .frame(let frame): deliverFrame(frame)
    case .disconnected(let host, let peer, let connection):
      detectDisconnect(at: host, of: peer, connection)
    case .connect(let one, let other): connect(one, other)
    case .request(let host, let incarnation, let connection, let item):
      deliverRequest(host, incarnation, connection, item)
    case .reply(let connection, let reply): deliverReply(connection, reply)
    case .lost(let connection): connectionLost(connection)
    case .client(let client, let event): clients[client].handleInput(.scheduled(event))
    case .act(let user): runUserIteration(user)
    case .openWatch(let watcher): openWatch(watcher)
    case .moveWatch(let watcher): forceWatchReconnect(watcher)
    case .fault: injectFault()
    case .start(let host): startMember(host)
    case .unpause(let host): unpauseMember(host)
    case .heal: endFaults()
    case .sample: requestStateHashes()
    case .administer: administrator?.performNextStep()
    case .corrupt: corruption?.verifyOrDamageFile()
    case .script(let timer): access?.calls.fireTimer(timer)
    case .saveBackup: disaster?.saveBackup()
    case .control(let event): control?.handle(event)
    }
  }
}
