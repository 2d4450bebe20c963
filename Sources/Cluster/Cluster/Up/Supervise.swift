import Base
import CommandKit
import EventLoop
import Linux
import NodeAgent
import NodeAgentCore

/// Keeps the processes of `run/processes.json` running: starts what is missing, starts again what
/// ended, takes over what a lost supervisor left running. It also renews their certificates.
///
/// SIGTERM ends it and nothing else: `keelson down` stops the processes themselves. At SIGHUP it
/// becomes the table's program, and keeps its pid for systemd.
final class Supervise {
  private let folder: ClusterDirectory
  private let loop: EventLoop
  private let logger: Logger
  private let boot: String
  private let lock: FileDescriptor
  private let certificates: CertificateWatch
  private let firewall: FirewallMonitor
  private let backups: BackupTimer
  private var watch: DirectoryWatchSource?
  private var signals: SignalSource?
  private var processes: [String: Supervised] = [:]
  private var program: String?
  private var isStopping = false

  private static let backoff = RestartBackoff(
    base: .milliseconds(250), longest: .seconds(30), resetAfter: .seconds(30))
  private static let repairInterval = Duration.seconds(10)

  /// One process of the table.
  private struct Supervised {
    var row: ProcessTable.Row
    var state: State
    /// Restarts in a row.
    var streak = 0
    var startedAt: Instant

    enum State {
      case running(Process)
      /// Another supervisor's child: it is watched, and cannot be reaped.
      case adopted(ProcessWatcher)
      case waiting(LoopTimer?)
    }
  }

  enum Failure: Error {
    case locked
    case system(String, Errno)
    case table(ProcessTable.Failure)

    var message: String {
      switch self {
      case .locked: "another cluster supervisor is already running in this directory"
      case .system(let what, let errno): "\(what): \(errno)"
      case .table(let failure): "processes.json: \(failure)"
      }
    }
  }

  init(folder: ClusterDirectory, loop: EventLoop, logger: Logger) throws(Failure) {
    self.folder = folder
    self.loop = loop
    self.logger = logger
    certificates = CertificateWatch(folder: folder, loop: loop, logger: logger)
    firewall = FirewallMonitor(directory: folder, logger: logger)
    backups = BackupTimer(directory: folder, loop: loop, logger: logger)
    do throws(Errno) {
      try Files.makeFolders(folder.logs)
      lock = try Files.open(folder.superviseLock, [.write, .create], mode: 0o600)
      boot = try HostIdentity.boot()
      try Self.acquire(lock)
      guard let own = try ProcessIdentity.current() else { throw Errno.noProcess }
      try lock.truncate(to: 0)
      try lock.write(own.line, at: 0)
    } catch {
      if error == .wouldBlock { throw .locked }
      throw .system(folder.run, error)
    }
  }

  /// Takes the lock, or throws `wouldBlock` if another supervisor has it. Commands check for a
  /// supervisor by sharing the lock for a moment, so this waits for those.
  private static func acquire(_ lock: borrowing FileDescriptor) throws(Errno) {
    let deadline = Machine.now() + .seconds(10)
    var timer = try Epoll()
    var events: [(data: UInt64, readiness: Epoll.Readiness)] = []
    while try !lock.tryLock() {
      guard Machine.now() < deadline, try lock.tryLock(exclusive: false) else { throw .wouldBlock }
      try timer.wait(milliseconds: 5, into: &events)
    }
  }

  /// Serves until SIGTERM.
  func run() throws(Failure) {
    do throws(Errno) {
      signals = try SignalSource([.child, .terminate, .interrupt, .hangUp], loop: loop) {
        [weak self] in
        self?.received($0)
      }
      Signal.pipe.ignore()
      let watch = try DirectoryWatchSource(loop: loop) { [weak self] changes in
        if changes.contains(where: { $0.folder == nil || $0.name == "processes.json" }) {
          self?.readAgain()
        }
        self?.startSuccessors()
        if changes.contains(where: { $0.name == BackupTimer.triggerName }) { self?.backups.check() }
        if changes.contains(where: { FirewallMonitor.inputFiles.contains($0.name) }) {
          self?.firewall.check()
          self?.updatePodRoutes()
        }
      }
      _ = try watch.add(folder.run)
      if Files.exists(folder.pki) { _ = try watch.add(folder.pki) }
      self.watch = watch
    } catch {
      throw .system("watch \(folder.run)", error)
    }
    try readTable()
    updatePodRoutes()
    let repairs = loop.scheduleRepeating(every: Self.repairInterval, repairNetwork)
    let rotations = loop.scheduleRepeating(every: Self.repairInterval, rotateLogs)
    let polls = loop.scheduleRepeating(every: FirewallMonitor.pollInterval, firewall.poll)
    loop.run { isStopping }
    polls.cancel()
    rotations.cancel()
    repairs.cancel()
  }

  /// The bridge belongs to no node, so no proxy or agent looks after its table.
  private func repairNetwork() {
    updatePodRoutes()
    do {
      let network = try ClusterPlan.read(folder)?.activeNetwork(in: folder)
      if try network?.restoreWayOut() == true {
        logger.warn(
          "restored the missing nftables rules for outbound traffic from the nodes; "
            + "a firewall reload may have deleted them")
      }
    } catch {
      logger.warn(
        "failed to ensure that the nftables rules for outbound traffic from the nodes exist",
        ["error": "\(error)"])
    }
  }

  private func rotateLogs() {
    for name in ["supervise"] + processes.keys.sorted() {
      do throws(Errno) {
        try ComponentLogs.rotateInPlace(folder.log(of: name))
      } catch {
        logger.warn("failed to rotate a log", ["path": folder.log(of: name), "error": error])
      }
    }
  }

  private func updatePodRoutes() {
    do {
      try ClusterPlan.read(folder).flatMap(PodRoutes.init)?.synchronize(in: folder)
    } catch {
      logger.warn("failed to update the routes to the pods of other hosts", ["error": "\(error)"])
    }
  }

  // MARK: - Events

  private func received(_ signal: Signal) {
    if signal == .child {
      reap()
    } else if signal == .hangUp {
      becomeNewProgram()
    } else {
      logger.info("shutting down; supervised processes keep running", ["signal": signal.number])
      isStopping = true
    }
  }

  private func becomeNewProgram() {
    readAgain()
    guard let program else { return }
    logger.info(
      "restarting with the new binary; supervised processes keep running", ["program": program])
    let error = Process.become([program, "supervise", "--dir", folder.path])
    logger.error(
      "failed to restart the cluster supervisor with the new binary; the old binary keeps running",
      ["error": error])
  }

  private func readAgain() {
    do throws(Failure) {
      try readTable()
    } catch {
      logger.error(
        "failed to reload the list of cluster components; new components will not be started",
        ["error": error.message])
    }
  }

  /// Rows are added; a row that goes leaves its process alone. That of an add-on is not started
  /// again.
  private func readTable() throws(Failure) {
    let bytes: Bytes
    do throws(Errno) {
      bytes = try Files.read(folder.processesFile)
    } catch {
      throw .system(folder.processesFile, error)
    }
    let table: ProcessTable
    do throws(ProcessTable.Failure) {
      table = try ProcessTable(decoding: bytes)
    } catch {
      throw .table(error)
    }
    certificates.lookSoon()
    program = table.program
    for (name, process) in processes where process.row.isAddOn && table[name] == nil {
      forget(name)
    }
    for row in table.rows where !row.isPod {
      if processes[row.name] == nil {
        processes[row.name] = Supervised(row: row, state: .waiting(nil), startedAt: Machine.now())
        if !adopt(row.name) { start(row.name) }
      } else {
        // A new command counts from the next start.
        processes[row.name]?.row = row
      }
    }
  }

  private func forget(_ name: String) {
    switch processes.removeValue(forKey: name)?.state {
    case .adopted(let watcher): watcher.cancel()
    case .waiting(let timer?): loop.cancel(timer)
    case .running, .waiting(nil), nil: break
    }
  }

  /// Adopted processes and predecessors may be children too.
  private func reap() {
    do throws(Errno) {
      while let (pid, exit) = try Process.pollAny() {
        for (name, process) in processes {
          guard case .running(let child) = process.state, child.pid == pid else { continue }
          logger.warn("process exited", ["process": name, "status": exit.shellCode])
          CrashCount(of: name, in: folder).record(exit)
          ended(name)
        }
      }
    } catch {
      precondition(error == .noChild, "a child cannot be waited for: \(error)")
    }
  }

  /// Whoever renames a process's file to that of its predecessor asks for a successor beside it.
  private func startSuccessors() {
    for (name, process) in processes
    where Files.exists(folder.predecessor(of: name)) && !Files.exists(folder.identity(of: name)) {
      switch process.state {
      case .adopted(let watcher): watcher.cancel()
      case .running: break
      case .waiting: continue
      }
      start(name)
    }
  }

  // MARK: - Starting

  /// Takes over what runs already, as its file tells.
  private func adopt(_ name: String) -> Bool {
    guard let identity = ProcessIdentity.read(folder.identity(of: name)) else { return false }
    do throws(Errno) {
      guard try identity.isAlive(boot: boot) else { return false }
      let watcher = try ProcessWatcher(pid: identity.pid, loop: loop) { [weak self] in
        self?.logger.warn("adopted process exited", ["process": name])
        self?.ended(name)
      }
      // Between the look and the handle the process may have ended and its pid gone to another.
      guard try identity.isAlive(boot: boot) else {
        watcher.cancel()
        return false
      }
      processes[name]?.state = .adopted(watcher)
      logger.info("process adopted", ["process": name, "pid": identity.pid])
      return true
    } catch {
      if error != .noProcess {
        logger.error(
          "failed to resume monitoring a running cluster component",
          ["process": name, "error": error])
      }
      return false
    }
  }

  private func start(_ name: String) {
    guard let row = processes[name]?.row else { return }
    processes[name]?.startedAt = Machine.now()
    do throws(Errno) {
      let log = try openLog(name)
      var specification = ProcessSpecification(row.arguments[0], Array(row.arguments.dropFirst()))
      specification.descriptors = [nil, log.rawValue, log.rawValue]
      specification.folder = "/"
      specification.newSession = true
      // The table says all that the process needs: settings of whoever called `up` are not for it.
      specification.environment = Machine.environment.filter { !$0.hasPrefix("KEELSON_") }
      if let old = ProcessIdentity.read(folder.predecessor(of: name)), try old.isAlive(boot: boot) {
        specification.environment?.append("KEELSON_TAKE_OVER=\(old.pid)")
      }
      let gated = try GatedProcess(specification)
      let pid = gated.pid
      guard let status = try ProcessStatus.read(pid: pid) else { throw Errno.noProcess }
      let identity = ProcessIdentity(pid: pid, startTicks: status.startTicks, boot: boot)
      // Recorded before it runs: a successor of this supervisor finds it, and starts no second one.
      try Files.replace(folder.identity(of: name), with: identity.line)
      processes[name]?.state = .running(try gated.open())
      logger.info("process started", ["process": name, "pid": pid])
    } catch {
      logger.error("failed to start a cluster component", ["process": name, "error": error])
      ended(name)
    }
  }

  private func ended(_ name: String) {
    guard var process = processes[name] else { return }
    let ran = Machine.now() - process.startedAt
    var delay = Duration.zero
    if wasDismissed(name) || ran >= Self.backoff.resetAfter {
      // Nothing says that it cannot run, so it is started again at once.
      process.streak = 0
    } else {
      delay = Self.backoff.delay(streak: process.streak)
      process.streak += 1
    }
    process.state = .waiting(
      loop.schedule(after: delay) { [weak self] in self?.start(name) })
    processes[name] = process
  }

  /// Takes the mark of whoever has ended the process in order to have it started anew.
  private func wasDismissed(_ name: String) -> Bool {
    (try? Files.remove(folder.dismissal(of: name))) != nil
  }

  private func openLog(_ name: String) throws(Errno) -> FileDescriptor {
    let path = folder.log(of: name)
    if Files.exists(path), try Files.status(path).size > ComponentLogs.bytesMax {
      try Files.rename(path, to: path + ".1")
    }
    return try Files.open(path, [.write, .create, .append], mode: 0o600)
  }
}
