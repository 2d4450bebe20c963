import Base
import EtcdAPI
import JSON
import Objects
import ReconcilerKit
import ReconcilerRuntimeCore
import Testing

@testable import ClusterCore

/// A running single-host cluster with an exact clock. Unless `script` intervenes, a stopped process
/// starts again at once from the saved process table, and is ready.
final class JobTestHost {
  static let directory = ClusterDirectory(resolvedPath: "/k")
  static let start = ClockReading(
    instant: Instant(nanoseconds: 0), wall: WallTime(milliseconds: 1_800_000_000_000))
  static let system = HostSystem(
    executable: "/keelson", isRoot: false, process: HostProcess(pid: 99, startTicks: 99))
  static var emptyState: HostState {
    HostState(HostEnvironment(directory: directory, system: system), at: start)
  }

  let plan: ClusterPlan
  var state = emptyState
  var files: [String: Bytes] = [:]
  var processes: [String: HostProcess] = [:]
  var objects: [ObjectKey: JSONValue] = [:]
  /// Sees each effect first, and returns true if it has performed the effect itself.
  var script: (HostEffect, inout HostState) throws -> Bool = { _, _ in false }
  /// The effects of the last step.
  private(set) var effects: [HostEffect] = []
  /// The names of the processes that the last step has stopped, in order.
  private(set) var stopped: [String] = []
  /// The time that the last step took.
  private(set) var elapsed = Duration.zero
  private var lastPID: Int32 = 10

  init(members: Int = 1, _ change: (inout ClusterPlan) -> Void = { _ in }) throws {
    var plan = ClusterPlan(token: "token", members: [], nodes: ["n1"])
    for index in 0..<members {
      let ports = ClusterPlan.defaultPorts(index)
      plan.members.append(
        .init(name: ClusterPlan.memberName(index), clientPort: ports.client, peerPort: ports.peer))
    }
    (plan.apiServers, plan.components) = ([.first], [.first(.scheduler)])
    plan.network.isOn = true
    change(&plan)
    self.plan = plan
    files[Self.directory.clusterFile] = plan.encoded
    objects[ObjectKey(.node, name: "n1")] = [
      "apiVersion": "v1", "kind": "Node", "metadata": ["name": "n1"], "status": ["addresses": []],
    ]
    try run(HostProcesses.writeFiles())
    processes[ProcessTable.supervisorName] = HostProcess(pid: 10, startTicks: 10)
    for row in try table().rows { try start(row.name) }
    // The processes that start from now on are younger than the command.
    lastPID = 100
  }

  var names: [String] { effects.map(\.name) }

  var output: String {
    effects.compactMap { effect -> String? in
      switch effect {
      case .message(.step(let step, let detail)): "\(step): \(detail)"
      case .message(.notice(let text)), .message(.log(_, let text, _)): text
      default: nil
      }
    }.joined(separator: "\n")
  }

  func table() throws -> ProcessTable {
    try ProcessTable(decoding: try #require(files[Self.directory.processesFile]))
  }

  /// Starts a process from the saved table, in place of the one with that name.
  func start(_ name: String) throws {
    processes[name] = nil
    guard let row = try table()[name] else { return }
    lastPID += 1
    var process = HostProcess(pid: lastPID, startTicks: UInt64(lastPID))
    process.arguments = Array(row.command.dropFirst())
    processes[name] = process
    files[Self.directory.sessionFile(of: name)] = Bytes("\(lastPID) \(lastPID) boot")
  }

  /// Makes every running process an instance of another executable than the installed one.
  func installNewVersion() {
    for name in processes.keys { processes[name]?.runsOtherProgram = true }
  }

  func advanceTime(by time: Duration) { state.clock = state.clock.later(by: time) }

  func run(_ step: HostStep) throws {
    var task = HostTask(step, state: state)
    (effects, stopped) = ([], [])
    defer {
      (elapsed, state) = (task.state.clock.instant - state.clock.instant, task.state)
      state.locks = []
    }
    while let effect = try task.nextEffect() {
      effects.append(effect)
      guard effects.count < 50_000 else { throw TestCluster.Interruption() }
      do {
        if try !script(effect, &task.state) { try perform(effect, &task.state) }
      } catch { try task.fail(error) }
    }
  }

  func failure(of step: HostStep, sourceLocation: SourceLocation = #_sourceLocation) throws
    -> CommandError
  {
    try #require(throws: CommandError.self, sourceLocation: sourceLocation) { try run(step) }
  }

  private func perform(_ effect: HostEffect, _ state: inout HostState) throws {
    switch effect {
    case .sleep(let time): state.clock = state.clock.later(by: time)
    case .file(let effect): try perform(effect, &state)
    case .process(let effect): try perform(effect, &state)
    case .peer(.probeAPIServer), .peer(.probeDaemon): state.readiness = .ready
    case .store(.readStatus): state.store.status.leader = 1
    case .store(.readRoles): state.contents = DefaultCertificateRoles.document
    case .store(.read):
      state.store.range.kvs = plan.components.map {
        .candidate("\($0.role.rawValue)-\(processes[$0.name]?.pid ?? 0)", for: $0.role.rawValue)
      }
    case .store(.readObjects(let keys, _)):
      let entries = keys.compactMap { key in
        objects[key].map { KeyValue(key: StoreKey.object(key).bytes, value: Bytes($0.text())) }
      }
      state.store.objects = ClusterView(try entries.map { try StoredObject(decoding: $0) })
    case .store(.writeObjects): state.store.hasCommitted = true
    default: break
    }
  }

  private func perform(_ effect: FileEffect, _ state: inout HostState) throws {
    switch effect {
    case .readAll:
      state.files = try HostFiles(
        in: Self.directory, system: Self.system, read: { files[$0] }, hasData: { _ in true })
    case .read(let path), .checkExistence(let path): state.contents = files[path]
    case .write(let path, let contents), .replace(let path, let contents): files[path] = contents
    case .remove(let paths): for path in paths { files[path] = nil }
    case .rename(let path, let target):
      files[target] = Bytes()
      try stop(processes.filter { Self.directory.pidFile(of: $0.key) == path }.map(\.value))
    case .lock(let lock): state.locks.insert(lock)
    case .unlock(let lock): state.locks.remove(lock)
    default: break
    }
  }

  private func perform(_ effect: ProcessEffect, _ state: inout HostState) throws {
    func read(_ names: [String]) {
      state.isSupervised = processes[ProcessTable.supervisorName] != nil
      for name in names { state.processes[name] = processes[name] }
    }
    switch effect {
    case .read(let names): read(names)
    case .inspect(let table): read([ProcessTable.supervisorName] + table.rows.map(\.name))
    case .find(let process): state.isAlive = processes.values.contains(where: process.isSame)
    case .signal(_, .hangUp): processes[ProcessTable.supervisorName]?.runsOtherProgram = false
    case .signal(let process, _): try stop([process])
    case .terminate(let victims, _): try stop(victims)
    case .startSupervisor:
      processes[ProcessTable.supervisorName] = HostProcess(pid: 77, startTicks: 77)
    default: break
    }
  }

  private func stop(_ victims: [HostProcess]) throws {
    for victim in victims {
      guard let name = processes.first(where: { $0.value.isSame(as: victim) })?.key else {
        continue
      }
      stopped.append(name)
      try start(name)
    }
  }
}

extension ClockReading {
  fileprivate func later(by time: Duration) -> ClockReading {
    ClockReading(
      instant: instant + time, wall: WallTime(milliseconds: wall.milliseconds + time.milliseconds))
  }
}

extension KeyValue {
  static func candidate(_ identity: String, for reconciler: String, created: Int64 = 1) -> KeyValue
  {
    KeyValue(
      key: StoreKey.candidate(component: reconciler, lease: created).bytes,
      createRevision: created, value: Bytes(identity))
  }
}

extension [HostEffect] {
  /// The names of the effects that can wait, and that happen while the task has the files locked.
  var waitsWithFilesLocked: [String] {
    var (isLocked, waits) = (false, [String]())
    for effect in self {
      switch effect {
      case .file(.unlock(.files)): isLocked = false
      case .sleep, .store, .peer, .process(.terminate), .file(.lock):
        if isLocked { waits.append(effect.name) }
        if case .file(.lock(.files)) = effect { isLocked = true }
      default: break
      }
    }
    return waits
  }
}
