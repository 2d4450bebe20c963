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
  private let logger: Logger
  private let bootID: String
  private let lock: FileDescriptor
  private let lastSync: CompletedCertificateSync?
  private var jobs: HostJobRunner?
  private let firewall: FirewallMonitor
  private let network: NetworkMonitor
  private let heartbeat: SupervisorHeartbeat
  private let status: StatusSocketServer
  private var watch: DirectoryWatchSource?
  private var signals: SignalSource?
  private let host: CoreHost<ProcessSupervision>
  private let system: ClusterProcesses
  private let logs: ComponentLogs
  private var processes: [String: SupervisedProcess] = [:]
  /// The rows of the process table, including those of static pods.
  private var rows: [ProcessTable.Row] = []
  private var program: String?
  private var isStopping = false

  private struct SupervisedProcess {
    var row: ProcessTable.Row
    var pid: Int32?
    /// Reports the exit of an adopted process, which may not be a child.
    var watcher: ProcessWatcher?
  }

  enum Failure: Error {
    case locked
    case system(String, Errno)
    case table(ClusterFileError)

    var message: String {
      switch self {
      case .locked: "another cluster supervisor is already running in this directory"
      case .system(let context, let errno): "\(context): \(errno)"
      case .table(let failure): "processes.json: \(failure)"
      }
    }
  }

  init(
    directory: ClusterDirectory, lastSync: CompletedCertificateSync?, loop: EventLoop,
    logger: Logger
  ) throws(Failure) {
    (self.directory, self.loop, self.logger) = (directory, loop, logger)
    self.lastSync = lastSync
    firewall = FirewallMonitor(directory: directory, logger: logger)
    network = NetworkMonitor(directory: directory, loop: loop, logger: logger)
    heartbeat = SupervisorHeartbeat(directory: directory)
    status = StatusSocketServer(directory: directory, loop: loop, logger: logger)
    host = CoreHost(ProcessSupervision(), on: loop)
    do throws(Errno) {
      system = try ClusterProcesses(directory: directory)
      logs = ComponentLogs(processes: system)
      try Files.makeDirectories(directory.logs)
      lock = try Files.open(directory.superviseLock, [.write, .create], mode: 0o600)
      bootID = try HostBootIdentity.bootID()
      try Self.acquireLock(lock)
      guard let identity = try ProcessIdentity.current() else { throw Errno.noProcess }
      try lock.truncate(to: 0)
      try lock.write(identity.line, at: 0)
    } catch {
      if error == .wouldBlock { throw .locked }
      throw .system(directory.run, error)
    }
  }

  /// Acquires the lock, or throws `wouldBlock` if another supervisor holds it. Commands briefly
  /// take a shared lock to check for a supervisor, so this waits for them.
  private static func acquireLock(_ lock: borrowing FileDescriptor) throws(Errno) {
    let deadline = Machine.now() + .seconds(10)
    var timer = try Epoll()
    var events: [(data: UInt64, readiness: Epoll.Readiness)] = []
    while try !lock.tryLock() {
      guard Machine.now() < deadline, try lock.tryLock(exclusive: false) else { throw .wouldBlock }
      try timer.wait(milliseconds: 5, into: &events)
    }
  }

  /// Serves until SIGTERM.
  func run() throws {
    heartbeat.write()
    do throws(Errno) {
      signals = try SignalSource([.child, .terminate, .interrupt, .hangUp], loop: loop) {
        [weak self] in
        self?.handleSignal($0)
      }
      Signal.pipe.ignore()
      let watch = try DirectoryWatchSource(loop: loop) { [weak self] changes in
        self?.handleChanges(
          of: Set(changes.map { $0.directory == nil ? "processes.json" : $0.name }))
      }
      _ = try watch.addWatch(directory.run)
      if Files.exists(directory.pki) { _ = try watch.addWatch(directory.pki) }
      self.watch = watch
    } catch {
      throw Failure.system("watch \(directory.run)", error)
    }
    host.setEffectHandler { [weak self] in self?.perform($0) }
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
    if includes(directory.backoffResetFile) { resetBackoff() }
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
      let copies = ReloadedFileCopies(rows.flatMap(\.arguments), in: directory)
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
    for row in rows {
      guard let files = ComponentFiles(Array(row.command.dropFirst()), in: directory),
        (try? system.userID(of: row.name)) == files.user.id
      else { continue }
      do throws(Errno) {
        if !hasCertificateAccess { try ComponentFiles.grantCertificateAccess(in: directory) }
        hasCertificateAccess = true
        try files.grantKeyOwnership()
      } catch {
        logger.warn(
          "failed to give a component access to its keys", ["process": row.name, "error": error])
      }
    }
  }

  private func rotateLogs() {
    for name in ["supervise"] + processes.keys.sorted() {
      do throws(Errno) {
        try logs.rotate(name)
      } catch {
        logger.warn(
          "failed to rotate a log", ["path": directory.logFile(of: name), "error": error])
      }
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
    guard let program else { return }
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
    do throws(Failure) {
      try readProcessTable()
    } catch {
      logger.error(
        "failed to reload the list of cluster components; new components will not be started",
        ["error": error.message])
    }
  }

  /// Loads the process table and supervises its new rows. Removing a row does not stop its process,
  /// but a removed add-on is no longer restarted.
  private func readProcessTable() throws(Failure) {
    let bytes: Bytes
    do throws(Errno) { bytes = try Files.read(directory.processesFile) } catch {
      throw .system(directory.processesFile, error)
    }
    let table: ProcessTable
    do throws(ClusterFileError) { table = try ProcessTable(decoding: bytes) } catch {
      throw .table(error)
    }
    (program, rows) = (table.program, table.rows)
    for (name, process) in processes where process.row.isAddOn && table[name] == nil {
      removeProcess(name)
    }
    for row in table.rows where !row.isPod {
      if processes[row.name] == nil {
        processes[row.name] = SupervisedProcess(row: row)
        adoptProcess(row.name)
        host.enqueue(.added(row.name, pid: processes[row.name]?.pid))
      } else {
        // A changed command takes effect at the next start.
        processes[row.name]?.row = row
      }
    }
  }

  private func removeProcess(_ name: String) {
    processes.removeValue(forKey: name)?.watcher?.cancel()
    host.enqueue(.removed(name))
  }

  /// Reaps all exited children, which may include adopted processes and processes that are being
  /// replaced.
  private func reapChildren() {
    do throws(Errno) {
      while let (pid, exit) = try Process.reapAnyExitedChild() {
        status.handleChildExit(pid)
        for (name, process) in processes where process.pid == pid && process.watcher == nil {
          if Files.exists(directory.restartMarker(of: name)) {
            logger.info("process stopped for a restart", ["process": name])
          } else {
            logger.warn("process exited", ["process": name, "status": exit.shellCode])
          }
          let requestsRestart = exit.shellCode == StoreProcess.restartExitCode
          if !requestsRestart { CrashCount(of: name, in: directory).record(exit) }
          handleExit(name, pid: pid, requestsRestart: requestsRestart)
        }
      }
    } catch {
      precondition(error == .noChild, "a child cannot be waited for: \(error)")
    }
  }

  private func handleExit(_ name: String, pid: Int32, requestsRestart: Bool = false) {
    processes[name]?.pid = nil
    processes[name]?.watcher = nil
    let wasRequested = (try? Files.remove(directory.restartMarker(of: name))) != nil
    host.enqueue(.exited(name, pid: pid, wasRequested: wasRequested || requestsRestart))
  }

  private func resetBackoff() {
    // A count that cannot be removed expires within a minute.
    for name in processes.keys { try? CrashCount(of: name, in: directory).remove() }
    host.enqueue(.backoffReset)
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
      startProcess(name)
      host.enqueue(.started(name, pid: processes[name]?.pid))
    case .inspect(let name, let pid):
      withProcess(name, pid) { process throws(Errno) in
        host.enqueue(.inspected(name, pid: pid, try ProcessSample(of: process)))
      }
    case .probe(let name, let pid):
      withProcess(name, pid) { process throws(Errno) in
        try system.signal(process, LivenessProbe.signal)
      }
    case .kill(let name, let pid, let reason):
      withProcess(name, pid) { process throws(Errno) in
        logger.warn(
          "liveness probe failed; restarting the process",
          ["process": name, "pid": pid, "reason": reason.rawValue])
        try system.signal(process, .kill)
      }
    case .wake(let due): host.scheduleTick(at: due)
    }
  }

  /// Runs `body` unless the process has exited.
  private func withProcess(
    _ name: String, _ pid: Int32, _ body: (ProcessStatus) throws(Errno) -> Void
  ) {
    do throws(Errno) {
      if let process = try system.process(name), process.pid == pid { try body(process) }
    } catch {
      guard error != .notFound, error != .noProcess else { return }
      logger.warn("failed to check the liveness of a process", ["process": name, "error": error])
    }
  }

  // MARK: - Starting

  /// Adopts the process in the PID file, if it is running.
  private func adoptProcess(_ name: String) {
    guard let identity = ProcessIdentity.readPIDFile(directory.pidFile(of: name)) else { return }
    do throws(Errno) {
      guard try identity.isAlive(boot: bootID) else { return }
      let watcher = try ProcessWatcher(pid: identity.pid, loop: loop) { [weak self] in
        self?.logger.warn("adopted process exited", ["process": name])
        self?.handleExit(name, pid: identity.pid)
      }
      // The process may have exited since the check, and another one may have its PID.
      guard try identity.isAlive(boot: bootID) else { return watcher.cancel() }
      processes[name]?.pid = identity.pid
      processes[name]?.watcher = watcher
      logger.info("process adopted", ["process": name, "pid": identity.pid])
      try logs.resumePausedWriters(name)
    } catch {
      if error != .noProcess {
        logger.error(
          "failed to resume monitoring a running cluster component",
          ["process": name, "error": error])
      }
    }
  }

  private func startProcess(_ name: String) {
    guard let row = processes[name]?.row else { return }
    processes[name]?.watcher?.cancel()
    processes[name] = SupervisedProcess(row: row)
    do throws(Errno) {
      let log = try logs.open(name)
      var specification = ProcessSpecification(row.arguments[0], Array(row.arguments.dropFirst()))
      specification.descriptors = [nil, log.rawValue, log.rawValue]
      specification.directory = "/"
      specification.newSession = true
      specification.environment = Self.environment
      if Files.exists(directory.proxyEnvironmentFile) {
        specification.environment =
          Self.environment.filter { !ProxyVariables.isProxyVariable($0) }
          + ProxyVariables.decode(try Files.read(directory.proxyEnvironmentFile))
      }
      if let old = ProcessIdentity.readPIDFile(directory.predecessorPIDFile(of: name)),
        try old.isAlive(boot: bootID)
      {
        specification.environment?.append("KEELSON_TAKE_OVER=\(old.pid)")
      }
      let gated = try PausedChildProcess(specification)
      let pid = gated.pid
      guard let status = try ProcessStatus.read(pid: pid) else { throw Errno.noProcess }
      let identity = ProcessIdentity(pid: pid, startTicks: status.startTicks, boot: bootID)
      // Write the PID file before the process runs, so that a later supervisor finds the process
      // and does not start a duplicate.
      try writePIDFile(identity, of: name)
      processes[name]?.pid = try gated.resume().pid
      logger.info("process started", ["process": name, "pid": pid])
    } catch {
      logger.error("failed to start a cluster component", ["process": name, "error": error])
    }
  }

  /// On a full disk, it overwrites the old file, which needs neither a block nor an inode. Without
  /// one, it uses the reserved space.
  private func writePIDFile(_ identity: ProcessIdentity, of name: String) throws(Errno) {
    let path = directory.pidFile(of: name)
    do throws(Errno) { try Files.replace(path, with: identity.line) } catch {
      guard error == .noSpace || error == .quotaExceeded else { throw error }
      if !Files.exists(path) { try Files.removeTree(directory.reserveFile) }
      let file = try Files.open(path, [.write, .create], mode: 0o600)
      try file.write(identity.line, at: 0)
      try file.truncate(to: UInt64(identity.line.count))
    }
  }
}
