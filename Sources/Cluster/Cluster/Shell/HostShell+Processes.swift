import Base
import ClusterCore
import CommandKit
import Linux
import NodeAgent
import NodeAgentCore
import StoreServer

extension HostShell {
  func perform(_ effect: ProcessEffect, _ state: inout HostState) throws {
    let system = try ClusterProcesses(directory: directory)
    switch effect {
    case .read(let names):
      state.isSupervised = try system.isSupervised()
      for name in names { state.processes[name] = try system.process(name).map(HostProcess.init) }
    case .inspect(let table): try inspect(table, system, &state)
    case .find(let process): state.isAlive = try process.status?.isZombie == false
    case .readPredecessors(let names):
      state.remainingProcesses = try names.compactMap(system.processBeingReplaced).map(
        HostProcess.init)
    case .readPods(let nodes):
      state.remainingProcesses = try nodes.flatMap(system.podSupervisors).map(HostProcess.init)
    case .readUnpaused(let processes):
      state.remainingProcesses = try processes.filter {
        try $0.status?.threadStates().contains { !"TtZX".contains($0) } == true
      }
    case .checkHandover(let process):
      try ProcessDescriptor(pid: process.pid).copyDescriptor(0).close()
    case .signal(let process, let signal):
      guard let status = try process.status else { return }
      try system.signal(
        status, signal == .terminate ? .terminate : signal == .kill ? .kill : .hangUp)
    case .terminate(let processes, let grace):
      state.killedCount = try system.terminate(processes.compactMap { try $0.status }, grace: grace)
    case .startSupervisor(let arguments): try startSupervisor(arguments)
    case .lockSupervisor: state.isSupervised = try supervisor?.tryLock() == true
    case .checkSupervisor:
      guard let exit = try startedSupervisor?.reapIfExited() else { return }
      throw CommandError(
        "the cluster supervisor exited with code \(exit.shellCode)",
        advice: "see \(directory.logFile(of: ProcessTable.supervisorName))")
    case .startShutdown:
      // Other hosts may already be replacing the pods. This path works even after the file is
      // replaced.
      let down = ["/proc/self/exe", "down", "--dir", directory.path, "--grace-period=0s"]
      _ = try Process.spawn(.init(daemon: down, output: StandardStream.error.rawValue))
    case .readBuild(let program):
      let executable = KeelsonExecutable(path: program)
      state.build.version = executable.build.version
      state.build.hasNewerStoreFormat =
        executable.storeFormat ?? 0 > StoreConfiguration.newestFormat
    case .checkVersions(let plan): try system.requireSupportedVersions(plan)
    case .checkCapabilities(let process):
      guard let name = OCIRuntime.firstCapability(missingFrom: process.pid) else { return }
      throw CommandError(
        "the cluster is running without the capability \(name), which containers require",
        advice: "run 'keelson down', then 'keelson up'")
    case .checkPrivileges:
      // An add-on that has just started may not have dropped root privileges yet.
      let problem = try PrivilegeDropper.runningAsRootProblem(in: directory, includingAddOns: false)
      if let (text, fix) = problem { printError("Warning: \(text); \(fix)") }
    case .savePreviousVersion(let process, let table): try savePreviousVersion(of: process, table)
    case .findSidecars(let plan):
      state.sidecars = SidecarPlan(store: plan, directory: directory).findLeftovers()
    case .releaseNodes(let nodes): try release(nodes: nodes)
    case .requestPodShutdown(let nodes, let seconds, let drains):
      try requestShutdown(of: nodes, graceSeconds: seconds, drains: drains)
    case .readPodShutdown(let node):
      let files = shutdownFiles(of: node)
      state.podShutdown = try files.activeRequest().map { ($0, try files.progress(of: $0)) }
    case .cancelPodShutdown(let nodes):
      for files in nodes.map(shutdownFiles)
      where (try? files.activeRequest())?.preservesPods == true { try files.cancelRequest() }
    }
  }

  private func inspect(_ table: ProcessTable, _ system: ClusterProcesses, _ state: inout HostState)
    throws
  {
    state.isSupervised = try system.isSupervised()
    let programs = table.rows.map { ($0.name, $0.command[0]) }
    for (name, program) in [(ProcessTable.supervisorName, state.system.executable)] + programs {
      state.processes[name] = try system.process(name).flatMap {
        try HostProcess(inspecting: $0, expecting: program)
      }
    }
  }

  private func startSupervisor(_ arguments: [String]) throws {
    let log = try Files.open(
      directory.logFile(of: ProcessTable.supervisorName), [.write, .create, .append])
    let command = [try Machine.executablePath(), "supervise", "--dir", directory.path] + arguments
    startedSupervisor = try Process.spawn(.init(daemon: command, output: log.rawValue))
    try log.close()
  }

  private func requestShutdown(of nodes: [String], graceSeconds seconds: Int, drains: Bool) throws {
    var request = NodeShutdownRequest(
      id: Hex.zeroPadded(Machine.randomUInt64()), boot: try Machine.bootID(),
      graceSeconds: seconds, criticalGraceSeconds: min(seconds, 30))
    (request.preservesPods, request.drains) = (true, drains)
    // Do not overwrite an active request from `keelson node shutdown`.
    for files in nodes.map(shutdownFiles)
    where (try? files.activeRequest())?.preservesPods != false { try files.writeRequest(request) }
  }

  private func shutdownFiles(of node: String) -> NodeShutdownFiles {
    NodeShutdownFiles(NodeDirectory(directory.nodePath(node)))
  }

  /// The old executable is copied from a running process, because its file is already replaced. A
  /// repeated upgrade keeps the first copy.
  private func savePreviousVersion(of process: HostProcess, _ table: ProcessTable) throws {
    let file = try Files.status(try Machine.executablePath())
    let successor = Bytes("\(file.inode) \(file.size) \(file.modifiedNanoseconds)\n")
    guard try Files.readIfPresent(directory.successorFile) != successor else { return }
    try Files.update(directory.previousProgram, to: try Files.read(process.program), mode: 0o700)
    try Files.update(directory.previousTableFile, to: table.encoded)
    try Files.update(directory.successorFile, to: successor)
    steps.printStep("previous version", "saved in \(directory.previous)")
  }

  private func release(nodes: [String]) throws {
    let leftovers = try nodes.map(releaseResources)
    for failure in leftovers.flatMap(\.networkFailures) {
      printError(
        "Warning: cannot clean up the network configuration of a pod on this host: "
          + failure.message)
    }
    let failures = leftovers.flatMap(\.failures)
    guard failures.isEmpty else {
      throw CommandError(
        failures.map(\.message).joined(separator: "\n"),
        advice: "fix the error, then run 'keelson down' again to finish the cleanup")
    }
  }

  private func releaseResources(node: String) throws -> NodeDirectory.HostCleanupResult {
    let nodeDirectory = NodeDirectory(try resolvedDirectory(directory.nodePath(node)))
    let namespace = directory.networkNamespaceFile(of: node)
    guard Mounts.isMountPoint(namespace) else { return nodeDirectory.releaseHostResources() }
    return try Namespaces.withNamespace(network: namespace) { nodeDirectory.releaseHostResources() }
  }
}

extension HostProcess {
  init(_ status: ProcessStatus) {
    self.init(pid: status.pid, startTicks: status.startTicks)
    residentBytes = status.residentBytes
    // The kernel counts 100 ticks per second.
    let uptime =
      Int64(((try? Files.read("/proc/uptime").text) ?? "").prefix(while: \.isNumber)) ?? 0
    ageSeconds = max(0, uptime - Int64(clamping: startTicks / 100))
  }

  /// Reads the arguments, and compares the executable with a file. Fails if the process has exited.
  init?(inspecting status: ProcessStatus, expecting path: String) throws {
    self.init(status)
    let expected = try Files.status(path)
    do throws(Errno) {
      let file = try Files.status(program)
      arguments = try Files.read("/proc/\(pid)/cmdline").text.split(
        byte: "\0", omittingEmptySubsequences: false
      )
      .dropFirst().dropLast().map(String.init)
      guard (file.device, file.inode) != (expected.device, expected.inode) else { return }
      runsOtherProgram = file.size != expected.size
      if !runsOtherProgram { runsOtherProgram = try Files.read(program) != Files.read(path) }
    } catch {
      if error == .notFound || error == .noProcess { return nil }
      throw error
    }
  }

  /// Nil if the process no longer exists.
  fileprivate var status: ProcessStatus? {
    get throws {
      try ProcessStatus.read(pid: pid).flatMap { $0.startTicks == startTicks ? $0 : nil }
    }
  }
}
