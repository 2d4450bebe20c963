import Base
import ClusterCore
import CommandKit
import Daemons
import EventLoop
import Linux
import NodeAgent
import NodeAgentCore
import StoreServer

/// The cluster supervisor. It runs the processes of `run/processes.json` as `ProcessSupervision`
/// decides, adopts those that an earlier supervisor left running, and performs `SupervisorJobs`.
///
/// SIGTERM stops only the supervisor: `keelson down` stops the processes. On SIGHUP it replaces
/// itself with the program named in that file, and so keeps its PID for systemd.
final class ClusterSupervisor {
  private let directory: ClusterDirectory
  private let loop: EventLoop
  private let logger = Logger("supervise")
  private let lock: FileDescriptor
  private var jobs: HostJobRunner?
  private let firewall: FirewallMonitor
  private let network: NetworkMonitor
  private let status: StatusSocketServer
  private let host: CoreHost<ProcessSupervision>
  private let system: ClusterProcesses
  private var processes: [String: SupervisedProcess] = [:]
  /// The process table, which also has the rows of static pods.
  private var table = ProcessTable(rows: [])
  private var isStopping = false

  private var heartbeat: SupervisorHeartbeat { SupervisorHeartbeat(directory: directory) }
  private var logs: ComponentLogs { ComponentLogs(processes: system) }

  private struct SupervisedProcess {
    var row: ProcessTable.Row
    var pid: Int32?
    /// Reports the exit of an adopted process, which may not be a child.
    var watcher: ProcessWatcher?
  }

  init(directory: ClusterDirectory, loop: EventLoop) throws {
    (self.directory, self.loop) = (directory, loop)
    firewall = FirewallMonitor(directory: directory, logger: logger)
    network = NetworkMonitor(directory: directory, loop: loop, logger: logger)
    status = StatusSocketServer(directory: directory, loop: loop, logger: logger)
    host = CoreHost(ProcessSupervision(), on: loop)
    system = try ClusterProcesses(directory: directory)
    lock = try CommandError.withContext(directory.run) {
      try Files.makeDirectories(directory.logs)
      return try Files.open(directory.superviseLock, [.write, .create])
    }
  }

  /// Performs `ProcessEffect.lockSupervisor`, and returns whether the lock is exclusive.
  func tryLock() throws -> Bool {
    guard try lock.tryLock() else {
      guard try lock.tryLock(exclusive: false) else { throw SupervisorJobs.AlreadyRunning() }
      return false
    }
    try CommandError.withContext(directory.run) {
      try lock.truncate(to: 0)
      try lock.write(ownPIDFileLine(), at: 0)
    }
    return true
  }

  /// Serves until SIGTERM.
  func run(lastSync: CompletedCertificateSync?) throws {
    try HostShell.runWithoutLoop(SupervisorJobs.acquireLock, in: directory, for: self)
    heartbeat.write()
    Signal.pipe.ignore()
    // The loop retains both sources.
    try CommandError.withContext("watch \(directory.run)") {
      _ = try SignalSource(
        [.child, .terminate, .interrupt, .hangUp], loop: loop, handler: handleSignal)
      let watch = try DirectoryWatchSource(loop: loop) { [self] changes in
        handleChanges(of: Set(changes.map { $0.directory == nil ? "processes.json" : $0.name }))
      }
      _ = try watch.addWatch(directory.run)
      if Files.exists(directory.pki) { _ = try watch.addWatch(directory.pki) }
    }
    host.setEffectHandler { [self] in perform($0) }
    try readProcessTable()
    jobs = try HostJobRunner(SupervisorJobs.all(lastSync: lastSync), in: directory, loop: loop) {
      [unowned self] in
      let shell = HostShell(directory, loop: loop)
      (shell.logger, shell.supervisor) = (logger, self)
      return shell
    }
    loop.run { isStopping }
  }

  private func handleChanges(of names: Set<String>) {
    func includes(_ paths: String...) -> Bool {
      paths.contains { names.contains(BackupDirectory.fileName(of: $0)) }
    }
    if includes(directory.processesFile) { reloadProcessTable() }
    startReplacementProcesses()
    if includes(directory.backoffResetFile) {
      // A count that cannot be removed expires within a minute.
      for name in processes.keys { try? Files.remove(directory.crashCountFile(of: name)) }
      host.enqueue(.backoffReset)
    }
    if names.contains(where: { $0.hasSuffix(bytes: ".key") }) { jobs?.trigger(.keys) }
    if includes(directory.backupTriggerFile) { jobs?.trigger(.backupSettings) }
    if includes(
      directory.processesFile, directory.hostHistoryFile, directory.joinTokenExpiryFile,
      directory.sidecarsFile)
    {
      network.markConfigurationStale()
      jobs?.trigger(.configuration)
    }
  }

  // MARK: - Jobs

  func perform(_ effect: SupervisorEffect, _ state: inout HostState) async throws {
    switch effect {
    case .writeHeartbeat: heartbeat.write()
    case .serveStatus: status.listenAndKillTimedOutChildren()
    case .restoreKeyOwnership: restoreKeyOwnership()
    case .restoreEgress:
      // The bridge between this host's nodes belongs to no node, so no proxy maintains its rules.
      guard try ClusterPlan.read(directory)?.activeNetwork(in: directory)?.restoreEgress() == true
      else { return }
      logger.warn(
        "restored the missing nftables rules for outbound traffic from the nodes; a firewall reload may have deleted them"
      )
    case .rotateLogs: rotateLogs()
    case .startBackup:
      // This path refers to the running program even after its file is replaced.
      var program = ProcessSpecification("/proc/self/exe")
      program.arguments = ["keelson", "backups", "__scheduled", "--dir", directory.path]
      program.descriptors = [nil, StandardStream.error.rawValue, StandardStream.error.rawValue]
      (program.environment, program.deathSignal) = (Self.environment, .kill)
      _ = try Process.spawn(program)
    case .updateFirewall: try firewall.check(isForced: state.isTriggered)
    case .updateFileCopies:
      // All API servers have the same flags.
      let copies = ReloadedFileCopies(table.rows.flatMap(\.arguments), in: directory)
      ProcessProblemsFile.set(copies?.updateExisting() ?? [], of: "copies")
      state.delay = copies.map { _ in ReloadedFileCopies.updateInterval }
    case .testPodNetwork:
      state.delay = await withCheckedContinuation { result in
        network.runRound { result.resume(returning: $0) }
      }
    }
  }

  /// The table has all the settings that a process needs, so it must not inherit the `KEELSON_`
  /// variables of the caller of `up`.
  private static var environment: [String] {
    Machine.environment.filter { !$0.hasPrefix("KEELSON_") }
  }

  /// Restores the ownership of keys, because a key that a user has replaced belongs to root.
  private func restoreKeyOwnership() {
    var hasCertificateAccess = false
    for row in table.rows {
      guard let files = ComponentFiles(Array(row.command.dropFirst()), in: directory),
        (try? system.userID(of: row.name)) == files.user.id
      else { continue }
      attempt("give a component access to its keys", row.name) {
        if !hasCertificateAccess { try ComponentFiles.grantCertificateAccess(in: directory) }
        hasCertificateAccess = true
        try files.grantKeyOwnership()
      }
    }
  }

  private func rotateLogs() {
    for name in [ProcessTable.supervisorName] + processes.keys.sorted() {
      do { try logs.rotate(name) } catch {
        logger.warn(
          "failed to rotate a log", ["path": directory.logFile(of: name), "error": "\(error)"])
      }
    }
  }

  /// Logs the error of an action on one process, which must not affect the others.
  private func attempt(
    _ action: String, _ name: String, level: LogLevel = .warn, _ body: () throws -> Void
  ) {
    do { try body() } catch {
      logger.log(level, "failed to \(action)", ["process": name, "error": "\(error)"])
    }
  }

  // MARK: - Events

  private func handleSignal(_ signal: Signal) {
    switch signal {
    case .child: reapChildren()
    case .hangUp: execNewProgram()
    default:
      logger.info("shutting down; supervised processes keep running", ["signal": signal.number])
      isStopping = true
    }
  }

  private func execNewProgram() {
    reloadProcessTable()
    guard let program = table.program else { return }
    logger.info(
      "restarting with the new binary; supervised processes keep running", ["program": program])
    // The new binary keeps the PID, and must not count as hung while it starts.
    heartbeat.remove()
    let error = Process.exec([program, "supervise", "--dir", directory.path])
    logger.error(
      "failed to restart the cluster supervisor with the new binary; the old binary keeps running",
      ["error": error])
  }

  private func reloadProcessTable() {
    do { try readProcessTable() } catch {
      logger.error(
        "failed to reload the list of cluster components; new components will not be started",
        ["error": "\(error)"])
    }
  }

  /// Loads the process table and supervises its new rows. Removing a row does not stop its process,
  /// but a removed add-on is no longer restarted.
  private func readProcessTable() throws {
    table = try ProcessTable(in: directory)
    for (name, process) in processes where process.row.isAddOn && table[name] == nil {
      processes.removeValue(forKey: name)?.watcher?.cancel()
      host.enqueue(.removed(name))
    }
    for row in table.rows where !row.isPod {
      // A changed command takes effect at the next start.
      processes[row.name]?.row = row
      guard processes[row.name] == nil else { continue }
      processes[row.name] = SupervisedProcess(row: row)
      attempt("resume monitoring a running cluster component", row.name, level: .error) {
        try adopt(row.name)
      }
      host.enqueue(.added(row.name, pid: processes[row.name]?.pid))
    }
  }

  /// Reaps all exited children, which may include adopted processes and processes that are being
  /// replaced.
  private func reapChildren() {
    // The call fails only if there are no children.
    while let (pid, exit) = try? Process.reapAnyExitedChild() {
      status.handleChildExit(pid)
      for (name, process) in processes where process.pid == pid && process.watcher == nil {
        let requestsRestart = exit.shellCode == StoreProcess.restartExitCode
        if Files.exists(directory.restartMarker(of: name)) {
          logger.info("process stopped for a restart", ["process": name])
        } else {
          logger.warn("process exited", ["process": name, "status": exit.shellCode])
          if exit.shellCode != 0, !requestsRestart {
            CrashCount(of: name, in: directory).increment()
          }
        }
        handleExit(name, pid: pid, requestsRestart: requestsRestart)
      }
    }
  }

  private func handleExit(_ name: String, pid: Int32, requestsRestart: Bool = false) {
    processes[name]?.pid = nil
    processes[name]?.watcher = nil
    let wasRequested = (try? Files.remove(directory.restartMarker(of: name))) != nil
    host.enqueue(.exited(name, pid: pid, wasRequested: wasRequested || requestsRestart))
  }

  /// Starts the requested replacement processes. A command requests one by renaming a process's PID
  /// file to its `predecessorPIDFile` path.
  private func startReplacementProcesses() {
    for name in processes.keys
    where Files.exists(directory.predecessorPIDFile(of: name))
      && !Files.exists(directory.pidFile(of: name))
    {
      host.enqueue(.successorRequested(name))
    }
  }

  // MARK: - Effects

  private func perform(_ effect: ProcessSupervision.Effect) {
    switch effect {
    case .start(let name):
      attempt("start a cluster component", name, level: .error) { try start(name) }
      host.enqueue(.started(name, pid: processes[name]?.pid))
    case .inspect(let name, let pid):
      withProcess(name, pid) { host.enqueue(.inspected(name, pid: pid, try ProcessSample(of: $0))) }
    case .probe(let name, let pid):
      withProcess(name, pid) { try system.signal($0, LivenessProbe.signal) }
    case .kill(let name, let pid, let reason):
      withProcess(name, pid) { process in
        logger.warn(
          "liveness probe failed; restarting the process",
          ["process": name, "pid": pid, "reason": reason.rawValue])
        try system.signal(process, .kill)
      }
    case .wake(let due): host.scheduleTick(at: due)
    }
  }

  /// Runs `body` unless the process has exited.
  private func withProcess(_ name: String, _ pid: Int32, _ body: (ProcessStatus) throws -> Void) {
    attempt("check the liveness of a process", name) {
      guard let process = try system.process(name), process.pid == pid else { return }
      do { try body(process) } catch {
        guard [.notFound, .noProcess].contains(error as? Errno) else { throw error }
      }
    }
  }

  // MARK: - Starting

  /// Adopts the process in the PID file, if it is running.
  private func adopt(_ name: String) throws(Errno) {
    guard let process = try system.process(name).map(system.identity) else { return }
    do throws(Errno) {
      let watcher = try ProcessWatcher(pid: process.pid, loop: loop) { [self] in
        logger.warn("adopted process exited", ["process": name])
        handleExit(name, pid: process.pid)
      }
      // The process may have exited since the check, and another one may have its PID.
      guard try process.isAlive(boot: system.bootID) else { return watcher.cancel() }
      processes[name]?.pid = process.pid
      processes[name]?.watcher = watcher
      logger.info("process adopted", ["process": name, "pid": process.pid])
      try logs.resumePausedWriters(name)
    } catch {
      if error != .noProcess { throw error }
    }
  }

  private func start(_ name: String) throws {
    guard let row = processes[name]?.row else { return }
    processes.updateValue(SupervisedProcess(row: row), forKey: name)?.watcher?.cancel()
    let log = try logs.open(name)
    var environment = Self.environment
    if Files.exists(directory.proxyEnvironmentFile) {
      environment.removeAll(where: ProxyVariables.isProxyVariable)
      environment += ProxyVariables.decode(try Files.read(directory.proxyEnvironmentFile))
    }
    if let old = try system.processBeingReplaced(of: name) {
      environment.append("KEELSON_TAKE_OVER=\(old.pid)")
    }
    var specification = ProcessSpecification(daemon: row.arguments, output: log.rawValue)
    specification.environment = environment
    let child = try PausedChildProcess(specification)
    // Write the PID file before the process runs, so that a later supervisor finds the process and
    // does not start a duplicate.
    try writePIDFile(ProcessIdentity(ofChild: child.pid, boot: system.bootID), of: name)
    let pid = try child.resume().pid
    processes[name]?.pid = pid
    logger.info("process started", ["process": name, "pid": pid])
  }

  /// On a full disk, it overwrites the old file, which needs neither a block nor an inode. Without
  /// one, it uses the reserved space.
  private func writePIDFile(_ identity: ProcessIdentity, of name: String) throws(Errno) {
    let path = directory.pidFile(of: name)
    do throws(Errno) { try Files.replace(path, with: identity.line) } catch {
      guard error == .noSpace || error == .quotaExceeded else { throw error }
      if !Files.exists(path) { try Files.removeTree(directory.reserveFile) }
      let file = try Files.open(path, [.write, .create])
      try file.write(identity.line, at: 0)
      try file.truncate(to: UInt64(identity.line.count))
    }
  }
}
