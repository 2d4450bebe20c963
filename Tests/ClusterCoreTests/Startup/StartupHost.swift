import Base
import NodeAgentCore
import Testing

@testable import ClusterCore
@testable import Simulator

/// One host of a `TestCluster`, with the ports, pods and kernel state that the simulation omits.
final class StartupHost {
  let cluster: TestCluster
  let index: Int
  let directory = TestCluster.directory
  var system = SimulatedMachine.system(build: 1)
  /// The results of an inspection of the network and of the ports.
  var network = HostState.Network()
  /// Whether the members of a single-host cluster have data.
  var hasData = false
  /// The running pod supervisors and the processes that hand their sockets over, by name.
  var pods: [String: HostProcess] = [:]
  var predecessors: [String: HostProcess] = [:]
  var sidecars: ClusterPlan?
  /// The events that fail.
  var failing: Set<String> = []
  /// Like `TestCluster.script`.
  var script: (HostEffect, inout HostState) throws -> Bool = { _, _ in false }
  /// The effects of the last step, such as `network.create`, `write cluster.json` or `stop n1`.
  private(set) var events: [String] = []
  private let isSingleHost: Bool

  /// Creates a host without a cluster.
  init(isRoot: Bool = false) {
    (cluster, index, isSingleHost) = (TestCluster(emptyHosts: 1), 0, true)
    (system.isRoot, system.nsenter) = (isRoot, "/usr/bin/nsenter")
    network.sparePorts = (0..<20).map { 24_000 + 3 * $0 }
  }

  /// Creates a multi-host cluster, and returns one of its hosts.
  init(_ index: Int = 0, joining others: [HostRoles]) throws {
    (cluster, self.index, isSingleHost) = (try TestCluster(joining: others), index, false)
  }

  var machine: SimulatedMachine {
    get { cluster.world.hosts[index] }
    set { cluster.world.hosts[index] = newValue }
  }

  var plan: ClusterPlan { get throws { try cluster.plan(index) } }
  var output: String { cluster.output }
  var pids: [String: Int32] { machine.processes.mapValues(\.identity.pid) }
  /// The processes that the last step has stopped.
  var stopped: Set<String> { Set(events.compactMap { $0.removingPrefix("stop ").map { "\($0)" } }) }

  subscript(file path: String) -> Bytes? {
    get { cluster[file: path, on: index] }
    set { cluster[file: path, on: index] = newValue }
  }

  func editPlan(_ change: (inout ClusterPlan) -> Void) throws {
    var changed = try plan
    change(&changed)
    self[file: directory.clusterFile] = changed.encoded
  }

  /// Adds a process that is not in the process table.
  func spawn(_ name: String) {
    machine.processes[name] = .init(
      identity: newProcess(), build: 1, started: cluster.world.clock.instant)
  }

  func newProcess() -> HostProcess {
    HostProcess(pid: Int32(cluster.world.nextID()), startTicks: 1)
  }

  /// Ends all processes, and starts none.
  func reboot() {
    cluster.powerOff(index)
    (machine.isPowered, network.exists, pods) = (true, false, [:])
  }

  // MARK: - Running

  func run(_ step: HostStep, killedAfter limit: Int = .max) throws {
    events = []
    cluster.script = { try self.perform($0, &$1) }
    defer { cluster.script = { _, _ in false } }
    try cluster.run(step, on: index, killedAfter: limit)
  }

  /// Runs `keelson up`. A single host does not wait, because its store is not simulated.
  func up(killedAfter limit: Int = .max, _ configure: (inout HostStart) -> Void = { _ in }) throws {
    var start = HostStart()
    start.waits = !isSingleHost
    configure(&start)
    try run(start.steps, killedAfter: limit)
  }

  func down(killedAfter limit: Int = .max) throws {
    try run([.file(.readAll), HostStop(try plan).steps], killedAfter: limit)
  }

  /// Returns the message and the advice of a start that must fail.
  func failure(
    sourceLocation: SourceLocation = #_sourceLocation,
    _ configure: (inout HostStart) -> Void = { _ in }
  ) -> String {
    do { try up(configure) } catch { return "\(error)" }
    Issue.record("the start has succeeded: \(output)", sourceLocation: sourceLocation)
    return ""
  }

  /// Like `failure`, for a start that must not change any file or process.
  func refusal(
    sourceLocation: SourceLocation = #_sourceLocation,
    _ configure: (inout HostStart) -> Void = { _ in }
  ) -> String {
    let before = (files: machine.disk.files, pids: pids)
    let text = failure(sourceLocation: sourceLocation, configure)
    let written = machine.disk.files.keys.filter { before.files[$0] != machine.disk.files[$0] }
    #expect(written.isEmpty && pids == before.pids, sourceLocation: sourceLocation)
    return text
  }

  /// Expects that all the events have occurred, and that their first occurrences are in this order.
  func expectOrder(_ expected: String..., sourceLocation: SourceLocation = #_sourceLocation) {
    var seen: Set<String> = []
    let actual = events.filter { expected.contains($0) && seen.insert($0).inserted }
    #expect(actual == expected, sourceLocation: sourceLocation)
  }

  private func names(of effect: HostEffect) -> [String] {
    switch effect {
    case .file(.write(let path, _)), .file(.replace(let path, _)):
      return ["write " + path.dropFirst(directory.path.count + 1)]
    case .file(.validate(.scheduler)): return ["validate scheduler"]
    case .file(.validate(.registries)): return ["validate registries"]
    case .file(.validate(.apiServerFiles)): return ["validate API server"]
    case .file(.unlock(.command)): return ["unlock commands"]
    case .process(.terminate(let targets, _)):
      let all = machine.processes.map { ($0, $1.identity) } + pods.map { ($0, $1) }
      return (all + predecessors.map { ("old " + $0, $1) })
        .filter { targets.contains(where: $0.1.isSame) }.map { "stop " + $0.0 }.sorted()
    default: return [effect.name]
    }
  }

  private func perform(_ effect: HostEffect, _ state: inout HostState) throws -> Bool {
    let names = names(of: effect)
    events += names
    if let name = names.first(where: failing.contains) { throw CommandError("\(name) has failed") }
    if try script(effect, &state) { return true }
    switch effect {
    case .file(.readAll):
      let disk = machine.disk
      state.files = try HostFiles(
        in: directory, system: system, read: { disk.files[$0] },
        hasData: { _ in hasData || disk.member != nil })
    case .keys(.sync): return isSingleHost
    case .network(let effect): return perform(effect, &state.network)
    case .process(.readPods(let nodes)):
      state.remainingProcesses = nodes.isEmpty ? [] : Array(pods.values)
    case .process(.readPredecessors(let names)):
      state.remainingProcesses = names.compactMap { predecessors[$0] }
    case .process(.findSidecars): state.sidecars = sidecars
    case .process(.terminate(let targets, _)):
      pods = pods.filter { !targets.contains($1) }
      predecessors = predecessors.filter { !targets.contains($1) }
      return false
    default: return false
    }
    return true
  }

  private func perform(_ effect: NetworkEffect, _ seen: inout HostState.Network) -> Bool {
    switch effect {
    case .probePorts(let ports):
      seen.usedPorts = network.usedPorts.intersection(ports)
      seen.sparePorts = seen.usedPorts.isEmpty ? [] : network.sparePorts
    case .inspect:
      (seen.exists, seen.isBridgeTaken) = (network.exists, network.isBridgeTaken)
      seen.containerProblem = network.containerProblem
      seen.firstNodeRuntime = network.firstNodeRuntime
    case .findOverlap: seen.overlap = network.overlap
    case .create: network.exists = true
    case .remove: network.exists = false
    default: return false
    }
    return true
  }

  // MARK: - Values

  static func ranges(_ v4: String, _ v6: String? = nil) -> ClusterOptions.Ranges? {
    IPv4Range(v4).map { ($0, v6.flatMap { IPRange($0) }) }
  }

  static func address(_ last: UInt32) -> IPv4Address { IPv4Address(bits: 0x0A00_0000 + last) }
}
