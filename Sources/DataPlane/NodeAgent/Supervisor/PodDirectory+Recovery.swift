import Base
import EventLoop
import Linux
import NodeAgentCore

extension PodDirectoryError {
  /// Whether the file itself is unusable, so that reading it again would not help.
  var isCorruption: Bool {
    switch self {
    case .contents: true
    case .system(_, let errno): [.inputOutput, .badMessage, .isDirectory].contains(errno)
    }
  }
}

/// Replaces corrupt state files. Each is preserved as `<name>.damaged`.
extension PodDirectory {
  static func nilIfCorrupt<Value>(_ read: () throws(PodDirectoryError) -> Value?)
    throws(PodDirectoryError) -> Value?
  {
    do { return try read() } catch {
      guard error.isCorruption else { throw error }
      return nil
    }
  }

  /// Reads the pod's spec. If a started pod's spec is lost, returns `.unknown`, which leaves the
  /// pod running until its spec is known again. Stopping the pod would delete its volumes.
  func recoverSpec(logger: Logger) throws(PodDirectoryError) -> StoredPodSpec? {
    let found = try Self.nilIfCorrupt(readSpec)
    guard found?.value.isEmpty != false, hasStarted else { return found }
    saveCorruptCopy("desired", logger: logger)
    return .unknown
  }

  /// Reads the observed state. If it is corrupt or missing, it is replaced by `lastKnown`, or else
  /// rebuilt from the desired state. No other process may supervise the pod.
  func recoverObservedState(lastKnown: ObservedPodState? = nil, logger: Logger)
    throws(PodDirectoryError) -> ObservedPodState?
  {
    if let intact = try Self.nilIfCorrupt(readObservedState) { return intact }
    guard lastKnown != nil || Files.exists("\(path)/\(Self.observedStateFileName)") else {
      return nil
    }
    let desiredState = try Self.nilIfCorrupt(readDesiredState)
    let replacement =
      lastKnown
      ?? ObservedPodState(rebuiltFrom: desiredState, at: Machine.wallTime()) {
        ContainerAttemptDirectory(pod: self, container: $0).lastExitRecord?.status
      }
    saveCorruptCopy(Self.observedStateFileName, logger: logger)
    try write(replacement)
    return replacement
  }

  /// Reads the desired state. If a started pod's desired state is lost, its containers no longer
  /// have a spec. The supervisor is then replaced, and the new one stops the containers.
  func recoverDesiredState(after observedState: ObservedPodState?, logger: Logger)
    throws(PodDirectoryError) -> DesiredPodState?
  {
    if let intact = try Self.nilIfCorrupt(readDesiredState) { return intact }
    guard hasStarted || Files.exists("\(path)/\(Self.desiredStateFileName)") else { return nil }
    saveCorruptCopy(Self.desiredStateFileName, logger: logger)
    do throws(Errno) {
      guard hasStarted else {
        try Files.removeTree("\(path)/\(Self.desiredStateFileName)")
        return nil
      }
      if let holder = try lockHolderProcess(),
        Files.readKernelFile("/proc/\(holder.pid)/cmdline").contains(bytes: path)
      {
        try Process(pid: holder.pid).signal(.kill)
      }
    } catch {
      throw .system(path: path, error)
    }
    let empty = DesiredPodState(generation: (observedState?.generation ?? 0) + 1, containers: [])
    try write(empty)
    return empty
  }

  /// Saves a copy of a file for diagnosis. The original stays until it is replaced, because a
  /// missing observed state means that no container has started.
  func saveCorruptCopy(_ name: String, logger: Logger) {
    let (file, copy) = ("\(path)/\(name)", "\(path)/\(name).damaged")
    logger.warn("recreating a damaged or missing pod state file", ["path": file])
    guard Files.exists(file) else { return }
    do throws(Errno) {
      try Files.removeTree(copy)
      if try Files.status(file).kind == .directory { return try Files.rename(file, to: copy) }
      try Files.makeHardLink(copy, to: file)
    } catch {
      logger.warn(
        "failed to keep a copy of a damaged pod state file; replacing the file anyway",
        ["path": file, "error": error])
    }
  }
}
