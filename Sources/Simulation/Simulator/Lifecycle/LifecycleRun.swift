import Base
import ClusterCore

/// One simulation run. It interleaves the effects of the operator's commands and of the host
/// agents' jobs, which are the tasks that real hosts run.
struct LifecycleRun {
  var cluster = SimulatedCluster()
  var random: PRNG
  /// The plan from which `keelson init` starts.
  var settings = ClusterPlan(token: "cluster", members: [], nodes: [])
  var hasAPIAddress = false
  var tasks: [OperatorTask] = []
  /// The hosts that the operator expects to be in the cluster after the tasks.
  var expected: [Int] = []
  /// The volumes and images that the cluster must still have.
  var data: Set<String> = []
  /// The last value that the simulated user wrote and the store acknowledged.
  var acknowledged = 0
  /// The index of the first store that is still in use. Earlier stores were replaced by a restore.
  var firstCurrentStore = 0
  /// The index of the first store that the latest restore has created.
  var firstRestoredStore = 0
  /// The host on which a backup was last restored as a test. The operator discards that cluster.
  var trialHost: Int?
  /// The number of changes after which the operator's command is interrupted.
  var changesUntilCrash: Int?
  var log: ((String) -> Void)?
  var report = LifecycleSimulation.Report()
  private(set) var trace = TraceHash()
  private(set) var lastError: (any Error)?
  private var running: [RunningTask] = []

  /// A sleep lasts at least this long, so that a wait for a timeout takes few steps.
  private static let sleepMin = Duration.seconds(4)

  /// A class, because a task's state is too large to copy at each step.
  private final class RunningTask {
    let id: Int
    let host: Int
    let owner: Owner
    var task: HostTask
    /// An effect that has to wait for a change.
    var pending: HostEffect?
    /// The value of `SimulatedCluster.changes` when the pending effect was last tried.
    var lastChanges = -1
    var wake: Instant?

    init(id: Int, host: Int, owner: Owner, task: HostTask) {
      (self.id, self.host, self.owner, self.task) = (id, host, owner, task)
    }
  }

  private enum Owner: Equatable {
    case command
    /// A start at boot, or a `keelson down` that the host agent has started.
    case service
    /// A job of the host agent with this PID.
    case job(Int, agent: Int32?)
  }

  init(seed: UInt64) {
    random = PRNG(seed: seed)
  }

  var isRunningCommand: Bool { running.contains { $0.owner == .command || $0.owner == .service } }

  // MARK: - Scheduling

  /// Runs a random task until it changes something or has to wait. Returns false if none can run.
  mutating func step() -> Bool {
    for host in cluster.hosts.indices
    where cluster.hosts[host].agentWake.map({ $0 <= cluster.clock.instant }) == true {
      send(.tick, toAgentOf: host)
    }
    let ready = running.indices.filter {
      running[$0].wake.map { $0 <= cluster.clock.instant } ?? true
        && (running[$0].pending == nil || running[$0].lastChanges != cluster.changes)
    }
    guard !ready.isEmpty else { return false }
    let changes = cluster.changes
    run(running.remove(at: random.pick(ready)))
    if cluster.changes != changes { settle() }
    return true
  }

  /// Lets the supervisors react to a change, and ends the tasks of the processes that have exited.
  mutating func settle() {
    cluster.supervise()
    for host in exchange(&cluster.stoppingHosts, with: []) {
      start(.withPlan { plan, _ in HostStop(plan).steps }, on: host, as: .service)
    }
    let agents = cluster.hosts.map { $0.processes[HostMembership.hostAgentName]?.identity.pid }
    endTasks { if case .job(_, let pid) = $0.owner { pid != agents[$0.host] } else { false } }
  }

  /// Lets time pass until a sleeping command continues, or else for a long time.
  mutating func waitForTimers() {
    cluster.advanceTime(by: isRunningCommand ? Self.sleepMin : .seconds(31))
  }

  private mutating func run(_ entry: RunningTask) {
    let changes = cluster.changes
    (entry.wake, entry.task.state.clock) = (nil, cluster.clock(on: entry.host))
    do {
      while cluster.changes == changes {
        guard let effect = try entry.pending.take() ?? entry.task.nextEffect() else {
          return finish(entry, nil)
        }
        if case .sleep(let time) = effect {
          entry.wake = cluster.clock.instant + max(time, Self.sleepMin)
          break
        }
        do {
          guard try cluster.perform(effect, on: entry.host, task: entry.id, &entry.task.state)
          else {
            (entry.pending, entry.lastChanges) = (effect, cluster.changes)
            break
          }
        } catch {
          try entry.task.fail(error)
        }
        guard cluster.changes != changes else { continue }
        log?("\(cluster.hosts[entry.host].name) \(entry.owner): \(Self.summary(of: effect))")
        trace.add(UInt64(cluster.changes << 8 | entry.host))
        report.effects += 1
        if entry.owner == .command { changesUntilCrash? -= 1 }
      }
    } catch {
      return finish(entry, error)
    }
    running.append(entry)
    if entry.owner == .command, changesUntilCrash == 0 { crash(entry.host) }
  }

  private static func summary(of effect: HostEffect) -> Substring {
    "\(effect)".prefix { $0 != "\n" }.prefix(110)
  }

  private mutating func finish(_ entry: RunningTask, _ error: (any Error)?) {
    cluster.releaseLocks(of: entry.id, on: entry.host)
    switch entry.owner {
    case .command: finishCommand(error)
    case .service:
      if let error { log?("\(cluster.hosts[entry.host].name) service failed: \(error)") }
    case .job(let job, let pid):
      guard pid == cluster.hosts[entry.host].processes[HostMembership.hostAgentName]?.identity.pid
      else { return }
      send(.finished(job: job, entry.task.state, error), toAgentOf: entry.host)
    }
  }

  private mutating func send(_ event: HostCore.Event, toAgentOf host: Int) {
    var effects: [HostCore.Effect] = []
    let clock = cluster.clock(on: host)
    cluster.hosts[host].agentWake = nil
    cluster.hosts[host].agent?.step([event], at: clock, into: &effects)
    let pid = cluster.hosts[host].processes[HostMembership.hostAgentName]?.identity.pid
    for effect in effects {
      switch effect {
      case .run(let job, let task):
        running.append(
          RunningTask(id: cluster.nextID(), host: host, owner: .job(job, agent: pid), task: task))
      case .message(let message): log?("\(cluster.hosts[host].name) \(message)")
      case .setProblems(let problems, let job): cluster.hosts[host].problems[job] = problems
      case .wake(let due): cluster.hosts[host].agentWake = due
      }
    }
  }

  private mutating func start(_ step: HostStep, on host: Int, as owner: Owner) {
    running.append(
      RunningTask(
        id: cluster.nextID(), host: host, owner: owner,
        task: HostTask(step, state: cluster.initialState(on: host))))
  }

  private mutating func endTasks(where condition: (RunningTask) -> Bool) {
    for entry in running where condition(entry) {
      cluster.releaseLocks(of: entry.id, on: entry.host)
    }
    running.removeAll(where: condition)
  }

  // MARK: - The operator

  /// Types the next command, unless one is running or its host is off.
  mutating func startCommand() {
    guard let task = tasks.first,
      !running.contains(where: {
        $0.owner == .command || $0.owner == .service && $0.host == task.host
      })
    else { return }
    if case .powerOn(let host) = task {
      (cluster.hosts[host].isPowered, cluster.hosts[host].isDestroyed) = (true, false)
    }
    guard cluster.hosts[task.host].isPowered else { return }
    log?("\(cluster.hosts[task.host].name) runs \(task)")
    cluster.hasRecentFault = false
    do { start(try command(for: task), on: task.host, as: .command) } catch { finishCommand(error) }
    settle()
  }

  /// If the error message recommends another command, the operator runs that command next.
  private mutating func finishCommand(_ error: (any Error)?) {
    guard let error else { return _ = tasks.removeFirst() }
    let host = tasks[0].host
    log?("\(cluster.hosts[host].name) failed: \(error)")
    lastError = error
    switch (tasks[0], error as? LifecycleError) {
    case (.powerOn, _): tasks.removeFirst()
    case (.up, .memberOutdated(_, let server?)?): tasks[0] = .reconnect(host, to: server)
    case (.up, .hostReplaced?): tasks[0] = .ignoreRestore(host)
    case (.reset, .onlyCopy(let name, _)?):
      if let other = expectedHosts(with: .controlPlane).first {
        tasks.insert(.retire(name, on: other), at: 0)
      }
    case (.remove, _), (.retire, _):
      if error.messageWithoutAdvice.hasSuffix(bytes: "not found") { tasks.removeFirst() }
    case (.rollBack, _):
      // A host that restarts during an upgrade runs the new version without a copy of the old one.
      if error.messageWithoutAdvice.hasPrefix(bytes: "nothing to roll back") { tasks.removeFirst() }
    case (.reconnect, _):
      if "\(error)".hasSuffix(bytes: "run 'keelson reset', then join again"),
        let server = expectedHosts(with: .controlPlane).first
      {
        tasks[0...0] = [.reset(host), .join(host, through: server, roles: .node, replaces: false)]
      }
    default: break
    }
  }

  /// Writes through the API server of a host, if its store responds.
  mutating func writeUserValue(through host: Int) {
    guard cluster.hosts[host].runsAgent, let store = cluster.connectedStore(of: host),
      store >= firstCurrentStore
    else { return }
    acknowledged = cluster.nextID()
    cluster.stores[store].userValue = acknowledged
  }

  // MARK: - Crashes

  private mutating func crash(_ host: Int) {
    (changesUntilCrash, report.crashes) = (nil, report.crashes + 1)
    guard random.oneIn(3) else {
      log?("kill the command")
      return endTasks { $0.owner == .command }
    }
    powerOff(host)
  }

  mutating func powerOff(_ host: Int) {
    log?("power off \(cluster.hosts[host].name)")
    endTasks { $0.host == host }
    (cluster.hosts[host].isPowered, cluster.hosts[host].processes, cluster.hosts[host].problems) = (
      false, [:], [:]
    )
    (cluster.hosts[host].agent, cluster.hosts[host].agentWake) = (nil, nil)
    cluster.changes += 1
    settle()
  }

  mutating func powerOn(_ host: Int) {
    guard !cluster.hosts[host].isPowered, !cluster.hosts[host].isDestroyed else { return }
    log?("power on \(cluster.hosts[host].name)")
    cluster.hosts[host].isPowered = true
    start(Self.boot, on: host, as: .service)
  }
}
