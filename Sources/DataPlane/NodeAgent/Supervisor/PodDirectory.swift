import Base
public import Linux
public import NodeAgentCore

/// An error in accessing a file in a pod's directory, with the file's path.
public enum PodDirectoryError: Error, Equatable, Sendable, CustomStringConvertible {
  case system(path: String, Errno)
  case contents(path: String, PodFileError)

  public var description: String { message }

  public var message: String {
    switch self {
    case .system(let path, let errno): "\(path): \(errno)"
    case .contents(let path, .notJSON(let text)): "\(path): invalid JSON: \(text)"
    case .contents(let path, .otherFormat(let expected)):
      "\(path): unsupported file format, expected \(expected)"
    case .contents(let path, .invalid(let field)): "\(path): \(field) is missing or invalid"
    }
  }
}

/// A pod's state directory on its node:
///
///     desired         the pod object as last read from the store; written by the agent
///     orders          the `DesiredPodState` for the supervisor; written by the agent
///     record          the `ObservedPodState`; written by the supervisor, which holds `lock`
///     streams         the supervisor's socket
///     logging         the `PodLogSettings`; written by the agent
///     logs/<container>/<attempt>.log, usually a link (see `PodLogFiles`)
///
/// Each file is replaced atomically. Until the pod has started, the agent does not sync: nothing
/// has run yet, and a pod that is lost in a power failure is read from the store again. The
/// supervisor syncs all files before anything runs.
public struct PodDirectory: Hashable, Sendable {
  public let path: String
  public let uid: String

  public init(_ path: String) {
    self.path = path
    uid = path.utf8.split(separator: UInt8(ascii: "/")).last.flatMap(String.init) ?? ""
  }

  public var lockPath: String { path + "/lock" }
  var streamsPath: String { path + "/streams" }
  var supervisorLogPath: String { path + "/supervisor.log" }
  var logSettingsPath: String { path + "/logging" }
  /// The directory that contains a `ContainerAttemptDirectory` for each container.
  var attemptsPath: String { path + "/run" }
  /// The directory that contains a subdirectory for each `runc exec` in progress.
  var callsPath: String { path + "/calls" }
  public static let desiredStateFileName = "orders"
  public static let observedStateFileName = "record"
  public static let lockName = "lock"

  /// A name that is unique on the host even if several nodes share it, because their paths differ.
  var hostWideName: String { "\(uid)-\(String(CRC32C.checksum(Bytes(path)), radix: 16))" }

  /// Returns a host-wide unique name for a container, used for the cgroup of a host process.
  func cgroupName(container: String) -> String { "\(hostWideName)-\(container)" }

  /// The log file of one attempt of a container, or a link to that file.
  public func logPath(container: String, attempt: Int) -> String {
    "\(path)/logs/\(container)/\(attempt).log"
  }

  public func readSpec() throws(PodDirectoryError) -> StoredPodSpec? {
    try readFile("desired") { bytes throws(PodFileError) in
      // A partially written file counts as a deleted pod, unless the store still has the pod.
      isPartiallyWritten(bytes)
        ? StoredPodSpec(revision: 0, isKeyDeleted: true, value: Bytes())
        : try StoredPodSpec(decoding: bytes)
    }
  }

  public func readDesiredState() throws(PodDirectoryError) -> DesiredPodState? {
    try readFile(Self.desiredStateFileName) { bytes throws(PodFileError) in
      isPartiallyWritten(bytes) ? nil : try DesiredPodState(decoding: bytes)
    }
  }

  public func readObservedState() throws(PodDirectoryError) -> ObservedPodState? {
    try readFile(Self.observedStateFileName, ObservedPodState.init(decoding:))
  }

  public func write(_ spec: StoredPodSpec) throws(PodDirectoryError) {
    try writeFile("desired", spec.encoded)
  }

  /// Writes the desired state and notifies the supervisor.
  public func write(_ desiredState: DesiredPodState) throws(PodDirectoryError) {
    try writeFile(Self.desiredStateFileName, desiredState.encoded)
    // A failed pod must stay failed, although it may never get an observed state.
    if desiredState.failure != nil { try sync() }
    try notifySupervisor()
  }

  public func write(_ observedState: ObservedPodState) throws(PodDirectoryError) {
    try writeFile(Self.observedStateFileName, observedState.encoded)
  }

  public func create() throws(PodDirectoryError) {
    do { try Files.makeDirectories(path) } catch { throw .system(path: path, error) }
  }

  /// Removes the directory and the pod's logs. The spec file is removed first, so that the pod is
  /// not recovered after a crash.
  func remove() throws(Errno) {
    try Files.removeTree(path + "/desired")
    // A read-only /var/log must not prevent the removal. The next agent removes orphaned logs.
    let logRemoval = Result { () throws(Errno) in try PodLogFiles(self).removeAllLogs() }
    try Mounts.removeTree(path)
    try logRemoval.get()
  }

  /// Makes the directory and the agent's files in it durable.
  func sync() throws(PodDirectoryError) {
    do throws(Errno) {
      for file in ["\(path)/desired", "\(path)/\(Self.desiredStateFileName)"]
      where Files.exists(file) {
        try Files.open(file, .read).sync()
      }
      try Files.syncDirectory(path)
      try Files.syncDirectory(Files.directory(of: path))
    } catch {
      throw .system(path: path, error)
    }
  }

  /// Whether a supervisor holds the lock. If the lock is free, the check briefly acquires it.
  public func isSupervised() throws(PodDirectoryError) -> Bool {
    do throws(Errno) {
      // Open read-only, so that a directory watch does not take the close for a supervisor's exit.
      let lock = try Files.open(lockPath, .read)
      return try !lock.tryLock(exclusive: false)
    } catch {
      if error == .notFound { return false }
      throw .system(path: lockPath, error)
    }
  }

  /// Returns the running process whose PID is in the lock file. It is nil while the lock changes
  /// owners, and meaningless if the lock is free, because PIDs are reused.
  public func lockHolderProcess() throws(Errno) -> ProcessStatus? {
    do throws(Errno) {
      guard let pid = Int32(try Files.read(lockPath).text.prefix { $0.isNumber }),
        let holder = try ProcessStatus.read(pid: pid), !holder.isZombie
      else { return nil }
      return holder
    } catch {
      if error == .notFound { return nil }
      throw error
    }
  }

  /// Opens a session of `SupervisorFrame`s. Throws if no supervisor is listening.
  public func connectToStreamsSocket() throws(Errno) -> Socket {
    try Socket.connect(toPath: streamsPath)
  }

  /// Makes the supervisor reload the desired state.
  func notifySupervisor() throws(PodDirectoryError) {
    do throws(Errno) { _ = try connectToStreamsSocket() } catch {
      // These errors are harmless. A supervisor that starts later reads the state at startup, and a
      // supervisor with a full accept queue has already been notified.
      if [.notFound, .connectionRefused, .wouldBlock].contains(error) { return }
      throw .system(path: streamsPath, error)
    }
  }

  /// Whether a supervisor has created an attempt directory or the observed state. The supervisor
  /// syncs the agent's files only once, immediately after it creates either.
  var hasStarted: Bool {
    Files.exists(attemptsPath) || Files.exists("\(path)/\(Self.observedStateFileName)")
  }

  /// Whether a power failure before the sync left the file empty or with holes.
  private func isPartiallyWritten(_ bytes: Bytes) -> Bool {
    bytes.isEmpty || bytes[0] == 0 || bytes[bytes.count - 1] == 0
  }

  /// Returns nil if the file does not exist.
  private func readFile<Value>(_ name: String, _ decode: (Bytes) throws(PodFileError) -> Value?)
    throws(PodDirectoryError) -> Value?
  {
    let file = path + "/" + name
    let bytes: Bytes?
    do { bytes = try Files.readIfExists(file) } catch { throw .system(path: file, error) }
    do { return try bytes.flatMap(decode) } catch { throw .contents(path: file, error) }
  }

  private func writeFile(_ name: String, _ bytes: Bytes) throws(PodDirectoryError) {
    let file = path + "/" + name
    do throws(Errno) {
      if name == Self.observedStateFileName || hasStarted {
        return try Files.replace(file, with: bytes)
      }
      try Files.replaceUnsynced(file, with: bytes)
    } catch {
      throw .system(path: file, error)
    }
    // A supervisor may have started during this write, and synced only the file's old version.
    if hasStarted { try sync() }
  }
}
