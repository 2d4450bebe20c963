import Base
import Linux
import NodeAgentCore

/// Runs a container of the runtime class `process`: a host command in its own session and cgroup.
final class HostProcessDriver: ContainerDriver {
  private let spec: ContainerSpec
  private let groupName: String
  private let cgroups: HostProcessCgroups
  /// Set only while the main process is paused before exec.
  private var gate: PausedChildProcess?
  private let oomScore: Int

  private static let killTimeout = Duration.seconds(10)

  init(_ spec: ContainerSpec, in pod: PodDirectory, oomScore: Int) throws(HostOperationError) {
    self.oomScore = oomScore
    self.spec = spec
    groupName = pod.cgroupName(container: spec.name)
    cgroups = try Self.findCgroups()
  }

  private static func findCgroups() throws(HostOperationError) -> HostProcessCgroups {
    try mapErrnoToHostFailure(to: "find the cgroup hierarchy") { () throws(Errno) in
      HostProcessCgroups(hierarchy: try CgroupHierarchy.discover())
    }
  }

  func createMainProcess(
    _ stdio: StandardIO, in pod: PodStateSnapshot, then completion: @escaping Completion
  ) throws(HostOperationError) {
    let launch = try mapErrnoToHostFailure(to: "start \(spec.arguments[0])") { () throws(Errno) in
      try cgroups.createCgroup(groupName, limits: spec.limits, pidsMax: pod.desiredState.pidsMax)
      return try self.launch(spec.arguments, stdio) { specification throws(Errno) in
        let gated = try PausedChildProcess(specification)
        let pid = gated.pid
        try OOMScore.set(oomScore, of: pid)
        gate = consume gated
        return pid
      }
    }
    completion(.success(launch))
  }

  func unpause(
    runtimeID: String, hasExecuted: Bool, onFailure: @escaping (HostOperationError) -> Void
  ) throws(HostOperationError) {
    try mapErrnoToHostFailure(to: "execute \(spec.arguments[0])") { () throws(Errno) in
      if let gate = gate.take() { _ = try gate.resume() }
    }
  }

  func send(_ signal: PodSupervisorCore.StopSignal, to process: ProcessIdentity) throws(Errno) {
    // The process group ID is valid only while its leader still has the PID.
    guard try process.hasCalledExec() else { return }
    try Process.signalGroup(process.pid, signal == .kill ? .kill : .terminate)
  }

  func execCommand(
    _ command: [String], _ stdio: StandardIO, then completion: @escaping Completion
  ) throws(HostOperationError) {
    let launch = try mapErrnoToHostFailure(to: "start \(command[0])") { () throws(Errno) in
      try self.launch(command, stdio) { specification throws(Errno) in
        var specification = specification
        // Kill the process when this supervisor exits, because on a host without cgroups a later
        // supervisor could not find it.
        specification.deathSignal = .kill
        return try OOMScore.spawn(specification, score: oomScore).pid
      }
    }
    completion(.success(launch))
  }

  private func launch(
    _ command: [String], _ stdio: StandardIO,
    by start: (ProcessSpecification) throws(Errno) -> Int32
  ) throws(Errno) -> LaunchedProcess {
    var specification = try ProcessSpecification(hostCommand: command, of: spec)
    // An adopted process may have no cgroup in `cpuacct`.
    specification.cgroupFiles = cgroup.processFiles.filter(Files.exists)
    switch stdio {
    case .descriptors(let streams):
      defer { withExtendedLifetime(streams) {} }
      specification.descriptors = streams.map { $0?.file.rawValue }
      return LaunchedProcess(pid: try start(specification))
    case .terminal(let columns, let rows):
      let master = SharedDescriptor(try Pseudoterminal.open())
      try Pseudoterminal.resize(master.file, columns: columns, rows: rows)
      let peer = try Pseudoterminal.openPeer(of: master.file)
      specification.descriptors = Array(repeating: peer.rawValue, count: 3)
      specification.setsControllingTerminal = true
      return LaunchedProcess(pid: try start(specification), terminal: master)
    }
  }

  var cgroup: Cgroup { cgroups.existingCgroup(groupName) }

  func cancelStart() {
    gate = nil
  }

  static func cleanUp(
    in directory: ContainerAttemptDirectory, process: ProcessIdentity?, boot: String
  ) throws(HostOperationError) {
    let cgroups = try findCgroups()
    let group = cgroups.existingCgroup(directory.pod.cgroupName(container: directory.container))
    try mapErrnoToHostFailure(to: "stop the processes of container \(directory.container)") {
      () throws(Errno) in
      let killer = ContainerProcessKiller(
        process: process, boot: boot, groupFiles: group.processFiles)
      guard try killer.killAndWait(timeout: killTimeout) else { throw .timedOut }
      try cgroups.remove(group)
    }
  }
}
