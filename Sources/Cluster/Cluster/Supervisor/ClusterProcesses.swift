import Base
import ClusterCore
import CommandKit
import Linux
import NodeAgent
import NodeAgentCore

/// Finds and signals a cluster's processes through the PID files in its directory.
struct ClusterProcesses {
  let directory: ClusterDirectory
  private let bootID: String

  init(directory: ClusterDirectory) throws(Errno) {
    self.directory = directory
    bootID = try HostBootIdentity.bootID()
  }

  /// Whether a cluster supervisor is running, as shown by its file lock.
  func isSupervised() throws(Errno) -> Bool {
    do throws(Errno) {
      let lock = try Files.open(directory.superviseLock, .read)
      return try !lock.tryLock(exclusive: false)
    } catch {
      if error == .notFound { return false }
      throw error
    }
  }

  func supervisor() throws(Errno) -> ProcessStatus? {
    guard try isSupervised() else { return nil }
    return try statusIfAlive(ProcessIdentity.readPIDFile(directory.superviseLock))
  }

  func process(_ name: String) throws(Errno) -> ProcessStatus? {
    if name == ProcessTable.supervisorName { return try supervisor() }
    return try statusIfAlive(ProcessIdentity.readPIDFile(directory.pidFile(of: name)))
  }

  /// Returns the ID of the user as which a process runs, or nil if it is not running.
  func userID(of name: String) throws(Errno) -> UInt32? {
    try process(name).flatMap { try? Files.status("/proc/\($0.pid)").owner }
  }

  /// Returns the old process that is handing its sockets over to the named one, if it is still
  /// running.
  func processBeingReplaced(of name: String) throws(Errno) -> ProcessStatus? {
    try statusIfAlive(ProcessIdentity.readPIDFile(directory.predecessorPIDFile(of: name)))
  }

  func podSupervisors(of node: String) throws -> [ProcessStatus] {
    var supervisors: [ProcessStatus] = []
    for pod in try NodeDirectory(directory.nodePath(node)).listPodDirectories() {
      // The pod may have been removed since it was listed.
      guard (try? pod.isSupervised()) == true else { continue }
      if let holder = try pod.lockHolderProcess() { supervisors.append(holder) }
    }
    return supervisors
  }

  private func statusIfAlive(_ identity: ProcessIdentity?) throws(Errno) -> ProcessStatus? {
    guard let identity, try identity.isAlive(boot: bootID) else { return nil }
    return try ProcessStatus.read(pid: identity.pid)
  }

  /// Sends SIGTERM, and SIGKILL after the grace period. Returns the number of processes that had to
  /// be killed.
  func terminate(_ processes: [ProcessStatus], grace: Duration) throws(Errno) -> Int {
    for process in processes { try signal(process, .terminate) }
    let deadline = Machine.now() + grace
    var killed = 0
    for process in processes {
      let remaining = max(.zero, deadline - Machine.now())
      if try waitForExit(of: process, within: remaining) { continue }
      try signal(process, .kill)
      killed += 1
      _ = try waitForExit(of: process, within: .seconds(10))
    }
    return killed
  }

  /// Returns those of the named processes that are running.
  func running(_ names: [String]) throws -> [(name: String, process: ProcessStatus)] {
    try names.compactMap { name in try process(name).map { (name, $0) } }
  }

  /// Terminates a process so that the supervisor restarts it immediately, without backoff.
  func requestRestart(_ process: ProcessStatus, named name: String) throws(Errno) {
    try Files.replace(directory.restartMarker(of: name), with: Bytes())
    try signal(process, .terminate)
  }

  func signal(_ process: ProcessStatus, _ signal: Signal) throws(Errno) {
    do throws(Errno) {
      let handle = try ProcessDescriptor(pid: process.pid)
      guard try isStillRunning(process) else { return }
      try handle.signal(signal)
    } catch {
      if error != .noProcess { throw error }
    }
  }

  private func waitForExit(of process: ProcessStatus, within limit: Duration) throws(Errno) -> Bool
  {
    do throws(Errno) {
      let handle = try ProcessDescriptor(pid: process.pid)
      // A process whose main thread is a zombie may still have threads, which keep its files open.
      guard try ProcessStatus.read(pid: process.pid)?.startTicks == process.startTicks else {
        return true
      }
      var epoll = try Epoll()
      try epoll.add(handle.rawValue, .readable, data: 0)
      var events: [(data: UInt64, readiness: Epoll.Readiness)] = []
      try epoll.wait(milliseconds: Int32(limit.milliseconds), into: &events)
      return !events.isEmpty
    } catch {
      if error == .noProcess { return true }
      throw error
    }
  }

  private func isStillRunning(_ process: ProcessStatus) throws(Errno) -> Bool {
    guard let current = try ProcessStatus.read(pid: process.pid) else { return false }
    return current.startTicks == process.startTicks && !current.isZombie
  }
}
