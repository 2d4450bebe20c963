import Base
import ClusterCore

/// The machines, stores, network and clocks of a lifecycle simulation.
///
/// It performs the effects of `ClusterCore`, as the target `Cluster` does on a real host, and has
/// no logic of any command or job.
struct SimulatedCluster {
  var hosts: [SimulatedMachine] = []
  /// All stores that were ever created, by `keelson init` and by each restore.
  var stores: [SimulatedStore] = []
  /// All sets of CAs and all certificates that were ever created. Their text is their index.
  var bundles: [SimulatedCABundle] = []
  var certificates: [SimulatedCertificate] = []
  var backup: SimulatedBackup?
  var clock = ClockReading(
    instant: Instant(nanoseconds: 0), wall: WallTime(milliseconds: 1_800_000_000_000))
  /// The first safety invariant that an effect has violated.
  var violation: String?
  /// Whether a new CA started signing before all hosts trusted it, because the rotation deadline
  /// had passed.
  var hasPassedRotationDeadline = false
  /// Whether a fault has occurred since the operator's command started.
  var hasRecentFault = false
  var bug: LifecycleBug?
  /// The hosts whose agents have started `keelson down`.
  var stoppingHosts: [Int] = []
  /// The number of effects that have changed anything.
  var changes = 0
  private var lastID = 0

  mutating func nextID() -> Int {
    lastID += 1
    return lastID
  }

  mutating func checkInvariant(_ rule: Bool, _ message: String) {
    if !rule, violation == nil { violation = message }
  }

  mutating func advanceTime(by time: Duration) {
    clock.instant = clock.instant + time
    clock.wall = WallTime(milliseconds: clock.wall.milliseconds + time.milliseconds)
  }

  func clock(on host: Int) -> ClockReading {
    ClockReading(
      instant: clock.instant,
      wall: WallTime(milliseconds: clock.wall.milliseconds + hosts[host].clockOffsetMilliseconds))
  }

  func initialState(on host: Int) -> HostState {
    var state = HostState(hosts[host].files.environment, at: clock(on: host))
    state.bug = bug
    return state
  }

  /// Performs one effect of a task. Returns false if the task has to wait for another change.
  mutating func perform(_ effect: HostEffect, on host: Int, task: Int, _ state: inout HostState)
    throws -> Bool
  {
    switch effect {
    case .sleep, .message, .supervisor, .workloads, .recovery: break
    case .file(let effect): try perform(effect, on: host, task: task, &state)
    case .process(let effect): try perform(effect, on: host, &state)
    case .keys(let effect): try perform(effect, on: host, &state)
    case .network(let effect): perform(effect, on: host, &state)
    case .store(let effect): return try perform(effect, on: host, &state)
    case .peer(let effect): try perform(effect, on: host, &state)
    case .data(let effect): try perform(effect, on: host, &state)
    }
    return true
  }

  /// Runs a step without any other task in between, as a server handles a request.
  mutating func run(_ step: HostStep, on host: Int) throws -> HostState {
    var task = HostTask(step, state: initialState(on: host))
    let id = nextID()
    defer { releaseLocks(of: id, on: host) }
    while let effect = try task.nextEffect() {
      if case .sleep(let time) = effect {
        task.state.clock.instant = task.state.clock.instant + max(time, .seconds(5))
      }
      do { _ = try perform(effect, on: host, task: id, &task.state) } catch { try task.fail(error) }
    }
    return task.state
  }

  mutating func releaseLocks(of task: Int, on host: Int) {
    if hosts[host].locks.values.contains(task) {
      hosts[host].locks = hosts[host].locks.filter { $0.value != task }
    }
  }

  /// Throws if the host's disk is full, and counts a change otherwise.
  mutating func willWrite(on host: Int) throws {
    guard !hosts[host].isDiskFull else { throw CommandError("no space left on device") }
    changes += 1
  }

  // MARK: - Connections

  func host(at address: some StringProtocol) -> Int? {
    hosts.lastIndex { $0.isPowered && IPv4Address(String(address)) == $0.address }
  }

  func canReach(_ client: Int, _ server: Int) -> Bool {
    client == server
      || !hosts[client].isFirewalled && !hosts[server].isFirewalled
        && hosts[client].side == hosts[server].side
  }

  func bundle(of authorities: SharedCAs?) -> SimulatedCABundle? {
    authorities?.trusted.values.first.flatMap { Int($0) }.map { bundles[$0] }
  }

  func acceptsCertificate(_ host: Int, _ peer: Int, checksDates: Bool = true) -> Bool {
    guard let certificate = hosts[peer].disk.certificate else { return false }
    return bundle(of: hosts[host].disk.authorities)?.verifies(
      certificate, at: checksDates ? clock(on: host).wall : nil) == true
  }

  /// Whether the server's member runs, mutual TLS succeeds, and the client is not on the deny list.
  func canConnectToMember(_ client: Int, _ server: Int) -> Bool {
    guard hosts[server].processes[hosts[server].memberName] != nil, canReach(client, server) else {
      return false
    }
    return
      (client == server
      || hosts[server].memberFlag("--listen-client-urls")?.contains(byte: ",") == true)
      && acceptsCertificate(client, server) && acceptsCertificate(server, client)
      && !hosts[server].files.history.removed.contains(hosts[client].disk.certificate?.uid ?? "")
  }
}
