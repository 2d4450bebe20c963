import Base
import CommandKit
import EventLoop
import Linux

/// Replaces running processes one at a time, so that they match the process table.
struct ProcessReplacement {
  let plan: ClusterPlan
  let directory: ClusterDirectory
  let loop: EventLoop

  /// The grace period for stopping a process. It is longer than the time that an API server allows
  /// for in-flight requests.
  private static let grace = Duration.seconds(15)
  /// The timeout of a socket handover. It is long because an API server reads all objects before it
  /// takes over.
  private static let handoverTimeout = Duration.seconds(120)

  private var readiness: ClusterReadiness {
    ClusterReadiness(plan: plan, directory: directory, loop: loop)
  }

  /// Acquires the lock that serializes process replacements on this host.
  func acquireLock() async throws -> FileDescriptor {
    let lock = try Files.open(directory.replacementLock, [.write, .create], mode: 0o600)
    try await loop.pollUntil(within: .seconds(300)) {
      CommandError(
        "another operation, such as an upgrade, is restarting the components on this host; "
          + "timed out after waiting 5 minutes for it to finish",
        advice: "run the command again later")
    } _: {
      try lock.tryLock() ? true : nil
    }
    return lock
  }

  /// Runs `body` between replacements, so that it does not see a restarting process as stopped.
  /// Waits at most `timeout` for the current replacement.
  func withoutConcurrentReplacement<Value>(
    timeout: Duration, _ body: () async throws -> Value
  ) async throws -> Value {
    // Open the lock file for reading only, because the disk may be read-only.
    let lock = try Files.open(directory.replacementLock, [.read, .create], mode: 0o600)
    let deadline = Machine.now() + timeout
    while try !lock.tryLock(exclusive: false), Machine.now() < deadline {
      try await loop.sleep(for: .milliseconds(25))
    }
    let value = try await body()
    try lock.unlock()
    return value
  }

  /// Rewrites the process table, replaces the processes that have outdated server addresses, and
  /// returns their names.
  func updateServerLists() async throws -> [String] {
    let lock = try await acquireLock()
    let files = DerivedClusterFiles(directory: directory)
    let table = try files.writeAll(program: try files.readProcessTable().program)
    var replaced: [String] = []
    // A static pod restarts when its manifest changes.
    for row in table.rows where !row.isPod {
      let running = try ProcessCommandLine(
        try ClusterProcesses(directory: directory).process(row.name))
      guard let running, !running.hasSameServers(of: row) else { continue }
      _ = try await replace(running.process, by: row)
      replaced.append(row.name)
    }
    try lock.unlock()
    return replaced
  }

  /// Replaces a process, waits until the new one is ready, and describes how it was replaced.
  func replace(_ old: ProcessStatus, by row: ProcessTable.Row) async throws -> String {
    let processes = try ClusterProcesses(directory: directory)
    var method = "restarted"
    if let blocker = handoverUnsupportedReason(from: old, to: row) {
      try processes.requestRestart(old, named: row.name)
      if try await !waitForExit(old, within: Self.grace) { try processes.signal(old, .kill) }
      if !blocker.isEmpty { method += ", because \(blocker)" }
    } else {
      // The rename makes the supervisor start a successor, which then terminates the old process.
      try Files.rename(
        directory.pidFile(of: row.name), to: directory.predecessorPIDFile(of: row.name))
      guard try await waitForExit(old, within: Self.handoverTimeout) else {
        throw readiness.errorWithLogTail(
          "cannot replace \(row.name): the new process did not take over in time; "
            + "the old process is still serving requests",
          of: row.name)
      }
      try Files.removeTree(directory.predecessorPIDFile(of: row.name))
      method = "replaced without closing its sockets"
    }
    try await readiness.awaitProcess(row.name)
    return method
  }

  /// Returns why the sockets cannot be handed over, or nil if they can. The reason is empty for a
  /// process that never hands them over.
  private func handoverUnsupportedReason(from old: ProcessStatus, to row: ProcessTable.Row)
    -> String?
  {
    guard plan.isAPIServer(row) || row.command[1] == "dns" else { return "" }
    do {
      try ProcessDescriptor(pid: old.pid).copyDescriptor(0).close()
      return nil
    } catch {
      return "the listening sockets cannot be passed to the new process: \(error)"
    }
  }

  private func waitForExit(_ process: ProcessStatus, within limit: Duration) async throws -> Bool {
    let deadline = Machine.now() + limit
    while let current = try ProcessStatus.read(pid: process.pid),
      current.startTicks == process.startTicks, !current.isZombie
    {
      guard Machine.now() < deadline else { return false }
      try await loop.sleep(for: .milliseconds(20))
    }
    return true
  }
}

extension ClusterPlan {
  /// Whether the process is an API server that can be replaced without closing its sockets.
  func isAPIServer(_ row: ProcessTable.Row) -> Bool {
    !row.isPod && apiServers.contains { $0.name == row.name }
  }
}
