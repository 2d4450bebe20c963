import Base
import ClusterCore

/// One simulation run, which interleaves the operator's commands, the host agents and a user's
/// writes. It is a value type, so a run can be copied and the copy continued with a crash.
struct LifecycleRun {
  var cluster = ModelCluster()
  var random: PRNG
  var tasks: [OperatorTask] = []
  /// The hosts that the operator expects to be in the cluster after the tasks.
  var expected: [Int] = []
  /// The last value that the simulated user wrote and the store acknowledged.
  var acknowledged = 0
  /// The index of the first store that is still in use. Earlier stores were replaced by a restore.
  var firstCurrentStore = 0
  /// The host on which a backup was last restored as a test. The operator discards that cluster.
  var trialHost: Int?
  var log: ((String) -> Void)?
  private(set) var trace = TraceHash()
  /// The pending effects of each actor, in reverse order.
  private var queues: [Actor: [ModelAtomicAction]] = [:]
  private(set) var lastError: (any Error)?

  /// A command or background job that performs effects on one host, concurrently with the others.
  enum Actor: Hashable {
    /// The command for the operator's current task, on this host.
    case command(Int)
    /// The start of a host after a power failure.
    case boot(Int)
    case agent(Int, ModelAgentJob)

    var host: Int {
      switch self {
      case .command(let host), .boot(let host), .agent(let host, _): host
      }
    }
  }

  init(seed: UInt64) {
    random = PRNG(seed: seed)
  }

  /// Returns the actors that can run, in a fixed order.
  var actors: [Actor] {
    var actors: [Actor] = []
    for host in cluster.hosts.indices where cluster.hosts[host].isPowered {
      if queues[.boot(host)] != nil { actors.append(.boot(host)) }
      guard cluster.hosts[host].runsAgent else { continue }
      actors += ModelAgentJob.allCases.map { .agent(host, $0) }
    }
    return actors + (command.map { [$0] } ?? [])
  }

  /// The operator's current command, or nil if its host is powered off or still booting.
  var command: Actor? {
    guard let task = tasks.first, queues[.boot(task.host)] == nil else { return nil }
    if case .powerOn = task { return .command(task.host) }
    return cluster.hosts[task.host].isPowered ? .command(task.host) : nil
  }

  /// Performs the actor's effects until one changes the cluster, and returns that effect. Returns
  /// nil if the actor finishes or fails first.
  mutating func runUntilNextChange(_ actor: Actor) -> ModelAtomicAction? {
    var queue = queues.removeValue(forKey: actor) ?? initialEffects(of: actor)
    while let effect = queue.popLast() {
      let changes = cluster.changes
      do {
        queue += try effect.run(&cluster).reversed()
      } catch {
        handleFailure(actor, at: effect, with: error)
        return nil
      }
      guard cluster.changes != changes else { continue }
      log?("\(cluster.hosts[actor.host].name) \(actor): \(effect.step)")
      trace.add(UInt64(cluster.changes << 8 | actor.host))
      // Keep the queue even if it is empty, because a command can crash after its last effect.
      queues[actor] = queue
      if let host = cluster.restartedAgent.take() { stopAgent(on: host) }
      for case .agent(let host, _) in queues.keys where !cluster.hosts[host].runsAgent {
        stopAgent(on: host)
      }
      return effect
    }
    if case .command = actor { tasks.removeFirst() }
    return nil
  }

  private func initialEffects(of actor: Actor) -> [ModelAtomicAction] {
    switch actor {
    case .command(let host):
      // The operator does not repeat a restore that has finished.
      tasks[0].isRestore && cluster.hosts[host].files.journal == nil
        && cluster.hosts[host].files.member?.store ?? -1 >= firstCurrentStore
        ? [] : [tasks[0].effect]
    case .boot: []
    case .agent(let host, let job): [ModelAtomicAction(job) { try $0.perform(job, on: host) }]
    }
  }

  /// If the error message recommends another command, the operator runs that command next.
  private mutating func handleFailure(
    _ actor: Actor, at effect: ModelAtomicAction, with error: any Error
  ) {
    guard case .command(let host) = actor else { return }
    log?("\(cluster.hosts[host].name) failed at \(effect.step): \(error)")
    lastError = error
    switch (tasks[0], error as? LifecycleError) {
    case (.powerOn, _): tasks.removeFirst()
    case (.up, .memberOutdated(_, let server?)?): tasks[0] = .reconnect(host, to: server)
    case (.up, .hostReplaced?): tasks[0] = .ignoreRestore(host)
    default: break
    }
  }

  /// Runs every actor until it has nothing to do. Returns false if the cluster keeps changing.
  mutating func runUntilIdle() -> Bool {
    for _ in 0..<12 {
      let (changes, remaining, wasIdle) = (cluster.changes, tasks.count, queues.isEmpty)
      for host in cluster.hosts.indices { cluster.startMember(on: host) }
      for actor in actors where isAlive(actor) {
        while runUntilNextChange(actor) != nil, isAlive(actor) {}
      }
      runTasks()
      if wasIdle, cluster.changes == changes, tasks.count == remaining { return true }
    }
    return false
  }

  /// Runs each repair task. A failed one is retried once, or replaced by the command that its error
  /// recommends.
  mutating func attemptRepairs(_ repairs: [OperatorTask]) {
    let waiting = tasks
    for repair in repairs {
      tasks = [repair]
      runTasks()
      runTasks()
    }
    tasks = waiting
  }

  /// Runs the tasks until one fails.
  private mutating func runTasks() {
    while let actor = command, case let count = tasks.count {
      while runUntilNextChange(actor) != nil {}
      if tasks.count == count { return }
    }
  }

  private func isAlive(_ actor: Actor) -> Bool {
    switch actor {
    case .command: false
    case .boot: true
    case .agent(let host, _): cluster.hosts[host].runsAgent
    }
  }

  /// Writes through the API server of a host, if its store responds.
  mutating func writeUserValue(through host: Int) {
    guard cluster.hosts[host].runsAgent, let store = try? cluster.storeIndex(for: host),
      store >= firstCurrentStore
    else { return }
    acknowledged = cluster.nextID()
    cluster.stores[store].userValue = acknowledged
  }

  // MARK: - Crashes

  mutating func kill(_ actor: Actor) {
    log?("kill \(actor)")
    queues[actor] = nil
    guard case .agent(let host, _) = actor else { return }
    stopAgent(on: host)
    cluster.hosts[host].processes?.agent = ModelHost.Agent()
  }

  mutating func powerOff(_ host: Int) {
    log?("power off \(cluster.hosts[host].name)")
    queues = queues.filter { $0.key.host != host }
    (cluster.hosts[host].isPowered, cluster.hosts[host].processes) = (false, nil)
  }

  mutating func powerOn(_ host: Int) {
    guard !cluster.hosts[host].isPowered, !cluster.hosts[host].isDestroyed else { return }
    log?("power on \(cluster.hosts[host].name)")
    cluster.hosts[host].isPowered = true
    queues[.boot(host)] = [ModelCluster.startHostEffect(host, waits: false)]
  }

  private mutating func stopAgent(on host: Int) {
    for case .agent(host, let job) in queues.keys { queues[.agent(host, job)] = nil }
  }
}
