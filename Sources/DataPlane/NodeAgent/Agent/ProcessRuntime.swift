import Base
import EventLoop
import Linux
import NodeAgentCore

/// Runs pods as processes: carries out the core's commands by files, folder watches and
/// supervisors.
///
///     keep, order --> files          folder watch --> observed
///     startSupervisor --> child --> supervisorEnded        call --> ContainerCaller --> called
///
/// On the loop's thread only.
final class ProcessRuntime {
  private let configuration: AgentConfiguration
  private let loop: EventLoop
  private let logger: Logger
  private let deliver: ([PodEvent]) -> Void
  private let supervisors: SupervisorProcesses
  private let reserve: DiskReserve
  private let archive: PodArchive
  private let logs: NodeLogs
  private var watch: DirectoryWatchSource?
  private var pods: [String: Place] = [:]
  private var podsByToken: [DirectoryWatchSource.Token: String] = [:]
  private var caller: ContainerCaller?
  private var exitCheck: RepeatingTimer?

  private static let exitCheckInterval = Duration.seconds(5)

  private struct Place {
    let folder: PodDirectory
    let watch: DirectoryWatchSource.Token
    var orders: DesiredPodState?
  }

  /// `deliver` is called at once, also from within `perform`.
  init(
    _ configuration: AgentConfiguration, archive: PodArchive, loop: EventLoop, logger: Logger,
    deliver: @escaping ([PodEvent]) -> Void
  ) throws(Errno) {
    self.configuration = configuration
    self.archive = archive
    self.loop = loop
    self.logger = logger
    self.deliver = deliver
    reserve = DiskReserve(path: configuration.folder + "/reserve", logger: logger)
    if configuration.runtime == .containers { reserve.hold() }
    logs = NodeLogs(configuration, logger: logger)
    supervisors = try SupervisorProcesses(
      executable: configuration.executable, loop: loop, logger: logger)
    watch = try DirectoryWatchSource(loop: loop) { [weak self] changes in self?.changed(changes) }
    if watch?.isPolling == true {
      logger.warn(
        "reached the per-user inotify limit; polling for file changes twice a second instead; "
          + "increase the sysctl fs.inotify.max_user_instances or fs.inotify.max_user_watches")
    }
    caller = try ContainerCaller(podsFolder: configuration.podsFolder, loop: loop) {
      [weak self] call, outcome in
      self?.deliver([.called(call, outcome)])
    }
    exitCheck = loop.scheduleRepeating(every: Self.exitCheckInterval) { [supervisors, logs] in
      deliver(supervisors.unrecordedExits())
      logs.checkSpace()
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

  /// Takes back the room that a full disk was given, so that the next eviction can be ordered too.
  func restoreReserve() {
    if configuration.runtime == .containers { reserve.hold() }
  }

  // MARK: - What is there

  /// Returns the pods of the previous agent. Call it once, before any command.
  func inherited() throws(PodDirectoryError) -> [KeptPod] {
    let names: [String]
    do throws(Errno) {
      names = try Files.list(configuration.podsFolder)
    } catch {
      throw .system(path: configuration.podsFolder, error)
    }
    var kept: [KeptPod] = []
    for uid in names.sorted() where Pod.isValidUID(uid) {
      let folder = folder(uid)
      do throws(PodDirectoryError) {
        // A folder without it was made by an agent that ended before the pod was taken up.
        guard let desired = try folder.recoverDesired(logger: logger) else { continue }
        logs.configure(folder, desired)
        kept.append(try add(folder, desired))
      } catch {
        logger.error(
          "failed to load an existing pod from disk", ["pod": uid, "error": error.message])
      }
    }
    return kept
  }

  private func folder(_ uid: String) -> PodDirectory {
    PodDirectory("\(configuration.podsFolder)/\(uid)")
  }

  private func add(
    _ folder: PodDirectory, _ desired: DesiredPodFile
  ) throws(PodDirectoryError) -> KeptPod {
    guard let watch else { preconditionFailure("pods are added while the agent runs") }
    let token: DirectoryWatchSource.Token
    do throws(Errno) {
      token = try watch.add(folder.path)
    } catch {
      throw .system(path: folder.path, error)
    }
    // An earlier agent may have ended between writing the orders and ringing.
    try folder.ring()
    let (record, isSupervised) = try observe(folder)
    let orders = try folder.recoverOrders(after: record, logger: logger)
    let kept = KeptPod(
      uid: folder.uid, desired: desired, orders: orders, record: record,
      isSupervised: isSupervised)
    pods[folder.uid] = Place(folder: folder, watch: token, orders: orders)
    podsByToken[token] = folder.uid
    return kept
  }

  private func changed(_ changes: [DirectoryWatchSource.Change]) {
    var touched: Set<String> = []
    for change in changes {
      guard let token = change.folder else {
        touched.formUnion(pods.keys)
        continue
      }
      let isOfSupervisor = [PodDirectory.recordName, PodDirectory.lockName].contains(change.name)
      if isOfSupervisor, let uid = podsByToken[token] { touched.insert(uid) }
    }
    for uid in touched.sorted() { deliver(observed(uid)) }
  }

  /// Reads the supervisor's observed state, and whether the supervisor is running.
  private func observed(_ uid: String) -> [PodEvent] {
    guard let folder = pods[uid]?.folder else { return [] }
    do throws(PodDirectoryError) {
      let (record, isSupervised) = try observe(folder)
      if let record { archive.note(record, of: uid) }
      return [.observed(uid: uid, record, isSupervised: isSupervised)]
    } catch {
      logger.error(
        "failed to read a pod's container statuses from disk",
        ["pod": uid, "error": error.message])
      return []
    }
  }

  private func observe(
    _ folder: PodDirectory
  ) throws(PodDirectoryError) -> (record: ObservedPodState?, isSupervised: Bool) {
    try supervisors.observe(folder) { [self] in deliver(observed(folder.uid)) }
  }

  /// To be called on SIGCHLD.
  func childrenChanged() {
    supervisors.reap { caller?.childEnded(pid: $0, exit: $1) }
  }

  // MARK: - Commands

  func perform(_ command: PodCommand) {
    switch command {
    case .keep(let uid, let desired): keep(uid, desired)
    case .order(let uid, let orders): order(uid, orders)
    case .startSupervisor(let uid): startSupervisor(uid)
    case .call(let call): caller?.perform(call)
    case .forget(let uid): forget(uid)
    }
  }

  private func keep(_ uid: String, _ desired: DesiredPodFile) {
    let folder = folder(uid)
    do throws(PodDirectoryError) {
      if pods[uid] == nil { try folder.make() }
      try reserve.backing { () throws(PodDirectoryError) in try folder.write(desired) }
      logs.configure(folder, desired)
      let kept =
        pods[uid] == nil
        ? try add(folder, desired) : KeptPod(uid: uid, desired: desired)
      archive.beginHistory(of: uid)
      deliver([.kept(kept)])
    } catch {
      logger.error(
        "failed to save the pod specification to disk", ["pod": uid, "error": error.message])
      deliver([.notKept(uid: uid)])
    }
  }

  private func order(_ uid: String, _ orders: DesiredPodState) {
    do throws(PodDirectoryError) {
      try reserve.backing { () throws(PodDirectoryError) in try folder(uid).write(orders) }
      pods[uid]?.orders = orders
      deliver([.ordered(uid: uid, orders)])
    } catch {
      logger.error(
        "failed to save a pod's desired state to disk",
        ["pod": uid, "error": error.message])
      deliver([.notOrdered(uid: uid)])
    }
  }

  /// Writes the orders again if their file was damaged, since a new supervisor depends on it.
  private func restoreOrders(of uid: String) {
    guard let folder = pods[uid]?.folder, let orders = pods[uid]?.orders else { return }
    do throws(PodDirectoryError) {
      guard try PodDirectory.unlessDamaged(folder.orders) == nil else { return }
      folder.setAside(PodDirectory.ordersName, logger: logger)
      try folder.write(orders)
    } catch {
      logger.error(
        "cannot access the file that contains a pod's desired state",
        ["pod": uid, "error": error.message])
    }
  }

  private func startSupervisor(_ uid: String) {
    restoreOrders(of: uid)
    supervisors.start(for: folder(uid)) { [self] end in
      deliver(observed(uid) + [.supervisorEnded(uid: uid, end)])
    }
  }

  private func forget(_ uid: String) {
    guard let place = pods.removeValue(forKey: uid) else { return }
    podsByToken[place.watch] = nil
    supervisors.forget(place.folder)
    do throws(Errno) {
      try archive.take(place.folder)
      restoreReserve()
    } catch {
      logger.error("failed to remove the pod directory", ["pod": uid, "error": error])
    }
  }
}
