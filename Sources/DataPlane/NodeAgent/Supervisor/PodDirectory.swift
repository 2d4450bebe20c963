import Base
public import Linux
public import NodeAgentCore

/// What went wrong with a file of a pod's folder, and with which.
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

/// A pod's folder on its node:
///
///     desired         what the store said last, by the agent
///     orders          what the supervisor is to do, by the agent
///     record          what it did, by the supervisor, which alone holds `lock`
///     streams         the supervisor's socket
///     logging         the `PodLogSettings`, by the agent
///     logs/<container>/<attempt>.log, usually a link (see `PodLogFiles`)
///
/// Each file is replaced as a whole, so a crash leaves the old one or the new one. Until the pod
/// has begun, the agent does not wait for the disk: nothing has run, and a pod that a loss of power
/// wipes out comes again from the store. The supervisor syncs all of it before anything runs.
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
  /// Holds an `AttemptDirectory` for each container.
  var attemptsPath: String { path + "/run" }
  /// Holds a folder for each `runc exec` that is under way.
  var callsPath: String { path + "/calls" }
  public static let desiredStateFileName = "orders"
  public static let observedStateFileName = "record"
  public static let lockName = "lock"

  /// A name that is unique on the host, also where agents of several nodes share it: folders
  /// differ.
  var hostWideName: String { "\(uid)-\(String(CRC32C.checksum(Bytes(path)), radix: 16))" }

  /// The like for one container; it names the control group of a host's process.
  func cgroupName(container: String) -> String { "\(hostWideName)-\(container)" }

  /// The log file of one attempt of a container, or a link to that file.
  public func logPath(container: String, attempt: Int) -> String {
    "\(path)/logs/\(container)/\(attempt).log"
  }

  public func readSpec() throws(PodDirectoryError) -> StoredPodSpec? {
    guard let (path, bytes) = try read("desired") else { return nil }
    // It counts as gone, so it is torn down unless the store wants it.
    if isTorn(bytes) { return StoredPodSpec(revision: 0, isKeyDeleted: true, value: Bytes()) }
    do throws(PodFileError) {
      return try StoredPodSpec(decoding: bytes)
    } catch {
      throw .contents(path: path, error)
    }
  }

  public func readDesiredState() throws(PodDirectoryError) -> DesiredPodState? {
    guard let (path, bytes) = try read(Self.desiredStateFileName), !isTorn(bytes) else {
      return nil
    }
    do throws(PodFileError) {
      return try DesiredPodState(decoding: bytes)
    } catch {
      throw .contents(path: path, error)
    }
  }

  public func readObservedState() throws(PodDirectoryError) -> ObservedPodState? {
    guard let (path, bytes) = try read(Self.observedStateFileName) else { return nil }
    do throws(PodFileError) {
      return try ObservedPodState(decoding: bytes)
    } catch {
      throw .contents(path: path, error)
    }
  }

  public func write(_ spec: StoredPodSpec) throws(PodDirectoryError) {
    try write("desired", spec.encoded)
  }

  /// Writes the orders and wakes the supervisor.
  public func write(_ desiredState: DesiredPodState) throws(PodDirectoryError) {
    try write(Self.desiredStateFileName, desiredState.encoded)
    // A pod that was given up stays so, although it may never get a record.
    if desiredState.failure != nil { try sync() }
    try notifySupervisor()
  }

  public func write(_ observedState: ObservedPodState) throws(PodDirectoryError) {
    try write(Self.observedStateFileName, observedState.encoded)
  }

  public func create() throws(PodDirectoryError) {
    do throws(Errno) {
      try Files.makeDirectories(path)
    } catch {
      throw .system(path: path, error)
    }
  }

  /// Removes the directory and the pod's logs. `desired` is removed first, so that the pod is not
  /// recovered after a crash.
  func remove() throws(Errno) {
    try Files.removeTree(path + "/desired")
    // A read-only /var/log must not prevent the removal. The next agent removes orphaned logs.
    let logRemoval = Result { () throws(Errno) in try PodLogFiles(self).remove() }
    try Mounts.removeTree(path)
    try logRemoval.get()
  }

  /// Makes the folder and the agent's files in it durable.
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

  /// Whether a supervisor holds the lock. Asking takes the lock for a moment where it is free.
  public func isSupervised() throws(PodDirectoryError) -> Bool {
    do throws(Errno) {
      // Opened for reading: closing it must not look like a supervisor's end to a watch.
      let lock = try Files.open(lockPath, .read)
      return try !lock.tryLock(exclusive: false)
    } catch {
      if error == .notFound { return false }
      throw .system(path: lockPath, error)
    }
  }

  /// The living process that the lock's file names. It is nil while the lock changes hands, and it
  /// means nothing where the lock is free, since a pid is used again.
  public func lockHolder() throws(Errno) -> ProcessStatus? {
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

  /// Begins a session of `SupervisorFrame`s; fails where no supervisor listens.
  public func connectToStreams() throws(Errno) -> Socket {
    try Socket.connect(toPath: streamsPath)
  }

  /// Makes the supervisor read the orders.
  func notifySupervisor() throws(PodDirectoryError) {
    do throws(Errno) {
      _ = try connectToStreams()
    } catch {
      // One that starts later reads them first of all, one of an earlier release watches the
      // folder, and one with a full queue has been rung for already.
      if [.notFound, .connectionRefused, .wouldBlock].contains(error) { return }
      throw .system(path: streamsPath, error)
    }
  }

  /// Whether a supervisor has made an attempt's folder or a record, either of which it follows
  /// with its only sync of the agent's files.
  var hasStarted: Bool {
    Files.exists(attemptsPath) || Files.exists("\(path)/\(Self.observedStateFileName)")
  }

  /// Whether the power went before the file was synced, which leaves it empty or with holes.
  private func isTorn(_ bytes: Bytes) -> Bool {
    bytes.isEmpty || bytes[0] == 0 || bytes[bytes.count - 1] == 0
  }

  private func read(_ name: String) throws(PodDirectoryError) -> (path: String, bytes: Bytes)? {
    let file = path + "/" + name
    do throws(Errno) {
      return (file, try Files.read(file))
    } catch {
      if error == .notFound { return nil }
      throw .system(path: file, error)
    }
  }

  private func write(_ name: String, _ bytes: Bytes) throws(PodDirectoryError) {
    let file = path + "/" + name
    do throws(Errno) {
      if name == Self.observedStateFileName || hasStarted {
        return try Files.replace(file, with: bytes)
      }
      try Files.replaceUnsynced(file, with: bytes)
    } catch {
      throw .system(path: file, error)
    }
    // The supervisor has just begun, and may have synced the file before this one.
    if hasStarted { try sync() }
  }
}
