import Base
import ClusterCore
import CommandKit
import Linux
import NodeAgent
import NodeAgentCore

/// Finds and signals a cluster's processes through the PID files in its directory.
struct ClusterProcesses {
  let directory: ClusterDirectory
  let bootID: String

  init(directory: ClusterDirectory) throws(Errno) {
    self.directory = directory
    bootID = try Machine.bootID()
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
    try isSupervised() ? process(inPIDFile: directory.superviseLock) : nil
  }

  func process(_ name: String) throws(Errno) -> ProcessStatus? {
    if name == ProcessTable.supervisorName { return try supervisor() }
    return try process(inPIDFile: directory.pidFile(of: name))
  }

  /// Returns the old process that is handing its sockets over to the named one, if it is still
  /// running.
  func processBeingReplaced(of name: String) throws(Errno) -> ProcessStatus? {
    try process(inPIDFile: directory.predecessorPIDFile(of: name))
  }

  private func process(inPIDFile path: String) throws(Errno) -> ProcessStatus? {
    guard let identity = ProcessIdentity.readPIDFile(path), identity.boot == bootID,
      let status = try ProcessStatus.read(pid: identity.pid)
    else { return nil }
    return status.startTicks == identity.startTicks && !status.isZombie ? status : nil
  }

  /// Returns those of the named processes that are running.
  func running(_ names: [String]) throws -> [(name: String, process: ProcessStatus)] {
    try names.compactMap { name in try process(name).map { (name, $0) } }
  }

  /// Returns the ID of the user as which a process runs, or nil if it is not running.
  func userID(of name: String) throws(Errno) -> UInt32? {
    try process(name).flatMap { try? Files.status("/proc/\($0.pid)").owner }
  }

  func podSupervisors(of node: String) throws -> [ProcessStatus] {
    // A pod may have been removed since it was listed.
    try NodeDirectory(directory.nodePath(node)).listPodDirectories()
      .filter { (try? $0.isSupervised()) == true }.compactMap { try $0.lockHolderProcess() }
  }

  /// Sends SIGTERM, and SIGKILL after the grace period. Returns the number of processes that had to
  /// be killed.
  func terminate(_ processes: [ProcessStatus], grace: Duration) throws(Errno) -> Int {
    for process in processes { try signal(process, .terminate) }
    let deadline = Machine.now() + grace
    var killed = 0
    for process in processes.map(identity) {
      let remaining = max(.zero, deadline - Machine.now())
      if try process.waitForExit(within: remaining, boot: bootID) { continue }
      try process.signal(.kill, boot: bootID)
      killed += 1
      _ = try process.waitForExit(within: .seconds(10), boot: bootID)
    }
    return killed
  }

  /// Terminates a process so that the supervisor restarts it immediately, without backoff.
  func requestRestart(_ process: ProcessStatus, named name: String) throws(Errno) {
    try Files.replace(directory.restartMarker(of: name), with: Bytes())
    try signal(process, .terminate)
  }

  func signal(_ process: ProcessStatus, _ signal: Signal) throws(Errno) {
    try identity(of: process).signal(signal, boot: bootID)
  }

  func identity(of process: ProcessStatus) -> ProcessIdentity {
    ProcessIdentity(pid: process.pid, startTicks: process.startTicks, boot: bootID)
  }
}

/// Returns the contents of a PID file that names this process.
func ownPIDFileLine() throws(Errno) -> Bytes {
  guard let identity = try ProcessIdentity.current() else { throw .noProcess }
  return identity.line
}

extension ProcessSpecification {
  /// Creates a process that outlives its parent, and writes its output and errors to `output`.
  init(daemon arguments: [String], output: Int32) {
    self.init(arguments[0], Array(arguments.dropFirst()))
    (descriptors, directory, newSession) = ([nil, output, output], "/", true)
  }
}
