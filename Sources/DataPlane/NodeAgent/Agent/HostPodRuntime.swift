import Base
import EventLoop
import Linux
import NodeAgentCore

/// The pod runtime of a real node. Executes `PodRuntimeCommand`s with state files, directory
/// watches and supervisor processes.
///
///     saveSpec, saveDesiredState --> files         directory watch --> observed
///     startSupervisor --> child --> supervisorExited
///     call --> ProbeAndHookRunner --> callCompleted
///
/// Use it only on the loop's thread.
final class HostPodRuntime {
  private let configuration: AgentConfiguration
  private let loop: EventLoop
  private let logger: Logger
  private let deliver: ([PodRuntimeEvent]) -> Void
  private let supervisors: SupervisorProcesses
  private let reserve: DiskSpaceReserve
  private let archive: DeletedPodArchive
  private let logs: PodLogDirectories
  private var watch: DirectoryWatchSource?
  private var pods: [String: TrackedPod] = [:]
  private var podsByToken: [DirectoryWatchSource.WatchToken: String] = [:]
  private var caller: ProbeAndHookRunner?
  private var exitCheck: RepeatingTimer?

  private static let exitCheckInterval = Duration.seconds(5)

  private struct TrackedPod {
    let directory: PodDirectory
    let watch: DirectoryWatchSource.WatchToken
    var desiredState: DesiredPodState?
  }

  /// `deliver` is called synchronously, including from within `perform`.
  init(
    _ configuration: AgentConfiguration, archive: DeletedPodArchive, loop: EventLoop,
    logger: Logger, deliver: @escaping ([PodRuntimeEvent]) -> Void
  ) throws(Errno) {
    self.configuration = configuration
    self.archive = archive
    self.loop = loop
    self.logger = logger
    self.deliver = deliver
    reserve = DiskSpaceReserve(path: configuration.directory + "/reserve", logger: logger)
    if configuration.runtime == .containers { reserve.allocate() }
    logs = PodLogDirectories(configuration, logger: logger)
    supervisors = try SupervisorProcesses(
      executable: configuration.executable, loop: loop, logger: logger)
    watch = try DirectoryWatchSource(loop: loop) { [weak self] in self?.handleChanges($0) }
    if watch?.isPolling == true {
      logger.warn(
        "reached the per-user inotify limit; polling for file changes twice a second instead; "
          + "increase the sysctl fs.inotify.max_user_instances or fs.inotify.max_user_watches")
    }
    caller = try ProbeAndHookRunner(podsDirectory: configuration.podsDirectory, loop: loop) {
      [weak self] call, outcome in
      self?.deliver([.callCompleted(call, outcome)])
    }
    exitCheck = loop.scheduleRepeating(every: Self.exitCheckInterval) { [supervisors, logs] in
      deliver(supervisors.unrecordedExits())
      logs.warnIfDiskFull()
    }
  }

  func close() {
    exitCheck?.cancel()
    supervisors.close()
    caller?.close()
    caller = nil
    watch?.close()
    watch = nil
  }

  /// Reserves disk space again after it was released, so that the next eviction can be saved.
  func restoreDiskReserve() {
    if configuration.runtime == .containers { reserve.allocate() }
  }

  // MARK: - Recovery and observation

  /// Returns the pods of the previous agent. Call it once, before any command.
  func recoverPods() throws(PodDirectoryError) -> [StoredPod] {
    let names: [String]
    do throws(Errno) { names = try Files.list(configuration.podsDirectory) } catch {
      throw .system(path: configuration.podsDirectory, error)
    }
    var stored: [StoredPod] = []
    for uid in names.sorted() where Pod.isValidUID(uid) {
      let directory = podDirectory(uid)
      do throws(PodDirectoryError) {
        // The spec is missing if an agent exited just after creating the directory.
        guard let spec = try directory.recoverSpec(logger: logger) else { continue }
        logs.saveLogSettings(directory, spec)
        stored.append(try trackPod(directory, spec))
      } catch {
        logger.error(
          "failed to load an existing pod from disk", ["pod": uid, "error": error.message])
      }
    }
    return stored
  }

  private func podDirectory(_ uid: String) -> PodDirectory {
    PodDirectory("\(configuration.podsDirectory)/\(uid)")
  }

  private func trackPod(
    _ directory: PodDirectory, _ spec: StoredPodSpec
  ) throws(PodDirectoryError) -> StoredPod {
    guard let watch else { preconditionFailure("pods are added while the agent runs") }
    let token: DirectoryWatchSource.WatchToken
    do throws(Errno) { token = try watch.addWatch(directory.path) } catch {
      throw .system(path: directory.path, error)
    }
    // A previous agent may have written the desired state, and exited before the notification.
    try directory.notifySupervisor()
    let (observedState, isSupervised) = try readObservedState(directory)
    let desiredState = try directory.recoverDesiredState(after: observedState, logger: logger)
    let stored = StoredPod(
      uid: directory.uid, spec: spec, desiredState: desiredState, observedState: observedState,
      isSupervised: isSupervised)
    pods[directory.uid] = TrackedPod(directory: directory, watch: token, desiredState: desiredState)
    podsByToken[token] = directory.uid
    return stored
  }

  private func handleChanges(_ changes: [DirectoryWatchSource.Change]) {
    var changedPods: Set<String> = []
    for change in changes {
      guard let token = change.directory else {
        changedPods.formUnion(pods.keys)
        continue
      }
      let isSupervisorFile = [PodDirectory.observedStateFileName, PodDirectory.lockName].contains(
        change.name)
      if isSupervisorFile, let uid = podsByToken[token] { changedPods.insert(uid) }
    }
    for uid in changedPods.sorted() { deliver(readObservedStateEvents(uid)) }
  }

  /// Reads the supervisor's observed state, and whether the supervisor is running.
  private func readObservedStateEvents(_ uid: String) -> [PodRuntimeEvent] {
    guard let directory = pods[uid]?.directory else { return [] }
    do throws(PodDirectoryError) {
      let (observedState, isSupervised) = try readObservedState(directory)
      if let observedState { archive.record(observedState, of: uid) }
      return [.observed(uid: uid, observedState, isSupervised: isSupervised)]
    } catch {
      logger.error(
        "failed to read a pod's container statuses from disk",
        ["pod": uid, "error": error.message])
      return []
    }
  }

  private func readObservedState(
    _ directory: PodDirectory
  ) throws(PodDirectoryError) -> (state: ObservedPodState?, isSupervised: Bool) {
    try supervisors.readObservedState(directory) { [self] in
      deliver(readObservedStateEvents(directory.uid))
    }
  }

  /// Call this on SIGCHLD.
  func handleChildSignal() {
    supervisors.reapChildren { caller?.childExited(pid: $0, exit: $1) }
  }

  // MARK: - Commands

  func perform(_ command: PodRuntimeCommand) {
    switch command {
    case .saveSpec(let uid, let spec): saveSpec(uid, spec)
    case .saveDesiredState(let uid, let desiredState): saveDesiredState(uid, desiredState)
    case .startSupervisor(let uid): startSupervisor(uid)
    case .call(let call): caller?.perform(call)
    case .removePod(let uid): removePod(uid)
    }
  }

  private func saveSpec(_ uid: String, _ spec: StoredPodSpec) {
    let directory = podDirectory(uid)
    do throws(PodDirectoryError) {
      if pods[uid] == nil { try directory.create() }
      try reserve.retryingIfDiskFull { () throws(PodDirectoryError) in try directory.write(spec) }
      logs.saveLogSettings(directory, spec)
      let stored =
        pods[uid] == nil ? try trackPod(directory, spec) : StoredPod(uid: uid, spec: spec)
      archive.startHistory(of: uid)
      deliver([.specSaved(stored)])
    } catch {
      logger.error(
        "failed to save the pod specification to disk", ["pod": uid, "error": error.message])
      deliver([.specSaveFailed(uid: uid)])
    }
  }

  private func saveDesiredState(_ uid: String, _ desiredState: DesiredPodState) {
    do throws(PodDirectoryError) {
      try reserve.retryingIfDiskFull { () throws(PodDirectoryError) in
        try podDirectory(uid).write(desiredState)
      }
      pods[uid]?.desiredState = desiredState
      deliver([.desiredStateSaved(uid: uid, desiredState)])
    } catch {
      logger.error(
        "failed to save a pod's desired state to disk", ["pod": uid, "error": error.message])
      deliver([.desiredStateSaveFailed(uid: uid)])
    }
  }

  /// Rewrites the desired state if its file is corrupt, because a new supervisor depends on it.
  private func restoreDesiredState(of uid: String) {
    guard let directory = pods[uid]?.directory, let desiredState = pods[uid]?.desiredState else {
      return
    }
    do throws(PodDirectoryError) {
      guard try PodDirectory.nilIfCorrupt(directory.readDesiredState) == nil else { return }
      directory.saveCorruptCopy(PodDirectory.desiredStateFileName, logger: logger)
      try directory.write(desiredState)
    } catch {
      logger.error(
        "cannot access the file that contains a pod's desired state",
        ["pod": uid, "error": error.message])
    }
  }

  private func startSupervisor(_ uid: String) {
    restoreDesiredState(of: uid)
    supervisors.startSupervisor(for: podDirectory(uid)) { [self] end in
      deliver(readObservedStateEvents(uid) + [.supervisorExited(uid: uid, end)])
    }
  }

  private func removePod(_ uid: String) {
    guard let tracked = pods.removeValue(forKey: uid) else { return }
    podsByToken[tracked.watch] = nil
    supervisors.removePod(tracked.directory)
    do throws(Errno) {
      try archive.archivePod(tracked.directory)
      restoreDiskReserve()
    } catch {
      logger.error("failed to remove the pod directory", ["pod": uid, "error": error])
    }
  }
}
