import Base
import Cryptography
import EventLoop
import KVStore
public import Linux
import StoreServerCore
import Transport
import WAL

/// `keelson store serve`: sets up one member and runs it until it stops.
public enum StoreProcess {
  /// Serves on the calling thread until a signal or a failure, and logs any error.
  ///
  /// Returns the process' exit code: 0 after a signal, 1 after a failure. After a repair the
  /// process restarts itself with `arguments`. The main event loop consumes `livenessSignal`, which
  /// shows the cluster supervisor that the loop is running.
  public static func run(
    _ configuration: StoreConfiguration, arguments: [String], livenessSignal: Signal
  ) -> Int32 {
    // A signal's default action must not end the process in the middle of a write to a socket.
    Signal.pipe.ignore()
    // The responses of one loop iteration and the segments between two checkpoints each take about
    // 1 MiB. Retain freed memory for them, because allocating new pages would account for three
    // quarters of the cost of a list request.
    Machine.retainFreedMemory(blockBytes: 2 << 20, freeBytes: 8 << 20)
    do {
      if case .exit(let code) = try serve(configuration, livenessSignal) { return code }
      try restart(with: arguments)
    } catch {
      let log = configuration.log
      log.makeLogger { log.write(Bytes($0 + "\n"), isFatal: true) }
        .error("failed to start: \(error.description)")
      return 1
    }
  }

  /// The exit code with which a member that cannot re-execute its own program asks the cluster
  /// supervisor for an immediate restart. It is EX_TEMPFAIL of sysexits.h.
  public static let restartExitCode: Int32 = 75

  /// Returns the file in /dev/shm that belongs to a member's data directory.
  public static func sharedMemoryFile(of dataDirectory: String) -> String? {
    AppliedMarkFile.sharedMemoryPath(of: dataDirectory)
  }

  /// Executes the program again in this process, which releases all sockets, threads and memory.
  private static func restart(with arguments: [String]) throws(StartError) -> Never {
    if PrivateRootFileSystem.isEntered { Machine.exit(restartExitCode) }
    let path = try wrappingErrno("cannot re-execute the keelson binary") { () throws(Errno) in
      try Machine.executablePath()
    }
    // An upgrade may have deleted the file since the process started.
    let program = Files.exists(path) ? path : "/proc/self/exe"
    throw .system("cannot re-execute the keelson binary", Process.exec([program] + arguments))
  }

  /// How long the process waits at exit for its log to be written.
  private static let logDrainTimeout = Duration.seconds(1)

  private static func serve(
    _ configuration: StoreConfiguration, _ livenessSignal: Signal
  ) throws(StartError) -> StoreServer.Termination {
    let loop = try makeEventLoop()
    let router = EventRouter()
    let signals = try wrappingErrno("cannot handle signals") { () throws(Errno) in
      // Block the signals before any thread starts, or that thread would receive them.
      try SignalSource([.terminate, .interrupt, livenessSignal], loop: loop) {
        if $0 != livenessSignal { router.shutDown($0) }
      }
    }
    defer { signals.close() }
    // A separate loop for waiting during startup and shutdown, so that no client is served then.
    let auxiliaryLoop = try makeEventLoop()
    let log = try wrappingErrno("cannot start a thread") { () throws(Errno) in
      try AsyncLogWriter { configuration.log.write($0) }
    }
    defer { waitForLogToFlush(log, on: auxiliaryLoop) }
    let logger = configuration.log.makeLogger(sink: log.enqueueLine)
    raiseOpenFilesLimit(logger)
    logWarnings(of: configuration, logger)
    let workers = try makeWorkerPool()
    // Query the peers before opening the peer port, or new members would wait for each other.
    let newIdentity = try bootstrapIdentity(configuration, workers, logger, on: auxiliaryLoop)

    // Open the ports before the data directory, because a process that is using the ports may also
    // be using the directory.
    let clients = try wrappingErrno("cannot start a thread") { () throws(Errno) in
      try ClientPort(loop: loop, configuration: configuration, logger: logger)
    }
    let listeners = MemberListeners(configuration)
    defer { listeners.removeSocketFiles() }
    try listeners.open(for: clients, workers)
    let peers = try makePeerTransport(configuration, loop, logger, workers, router)
    try listeners.open(for: peers)

    let directory = try LockedDirectory(configuration.dataDirectory)
    let walLock = try configuration.wal.linkToDataDirectory(logger)
    defer { extendLifetime(walLock) }
    let (disk, mark) = try openDataDirectory(configuration.dataDirectory, loop, logger, router)
    try ClusterIdentity.repairFiles(configuration, disk: disk, logger)
    var identity =
      if let newIdentity { newIdentity } else { try readClusterIdentity(configuration, disk: disk) }
    let member: StoreMember
    do throws(StartError) {
      member = try recoverMember(configuration, &identity, disk: disk, mark: mark.previous, logger)
    } catch {
      guard case .member(let damage, _) = error, damage.damagedPart != nil else { throw error }
      clients.close()
      defer { withExtendedLifetime(directory) { disk.close() } }
      let settings = try makeMemberConfiguration(configuration, identity)
      let repair = StartupRepair(configuration, settings, identity, transport: peers, disk: disk)
      router.repair = repair
      return try repair.run(after: damage)
    }
    let scrubber = BackgroundFileVerifier(configuration, workers: workers)
    let server = StoreServer(
      configuration, identity, member: member,
      dependencies: StoreServer.Dependencies(
        disk: disk, mark: mark, fileVerifier: scrubber, log: log, logger: logger,
        wal: walLock == nil ? nil : configuration.wal), loop: loop)
    router.server = server
    let termination = server.run(clients: clients, peers: peers)
    router.server = nil
    disk.close()
    if termination == .exit(code: 0) { saveAppliedMark(mark, logger) }
    if case .exit(let code) = termination { logger.info("ended", ["exit-code": code]) }
    withExtendedLifetime(directory) {}
    return termination
  }

  private static func makeEventLoop() throws(StartError) -> EventLoop {
    try wrappingErrno("cannot set up the event loop") { () throws(Errno) in try EventLoop() }
  }

  private static func makeWorkerPool() throws(StartError) -> WorkerPool {
    try wrappingErrno("cannot start a thread") { () throws(Errno) in try WorkerPool() }
  }

  private static func openDataDirectory(
    _ directory: String, _ loop: EventLoop, _ logger: Logger, _ router: EventRouter
  ) throws(StartError) -> (DiskThread, AppliedMarkFile) {
    try wrappingErrno("data directory \(directory)") { () throws(Errno) in
      let disk = try DiskThread(root: directory, logDirectory: "wal", loop: loop) {
        router.server?.handleDiskCompletion($0, $1)
      }
      return (disk, try AppliedMarkFile(dataDirectory: directory, logger: logger))
    }
  }

  /// Forwards events to the server or the repair, from components that are created before them.
  private final class EventRouter: PeerTransportDelegate {
    var server: StoreServer?
    weak var repair: StartupRepair?

    func shutDown(_ signal: Signal) {
      server?.shutDown(signal)
      repair?.cancel()
    }

    func peerConnected(_ peer: NodeID) {
      server?.peerConnected(peer)
      repair?.handle(.connected(peer))
    }
    func peerDisconnected(_ peer: NodeID) { server?.peerDisconnected(peer) }
    func peerReceived(_ frame: Bytes, from peer: NodeID) {
      server?.peerReceived(frame, from: peer)
      repair?.handle(.received(frame, from: peer))
    }
  }

  private static func logWarnings(of configuration: StoreConfiguration, _ logger: Logger) {
    for flag in configuration.ignoredFlags { logger.warn("--\(flag) has no effect on this store") }
    for warning in configuration.warnings + configuration.log.fileOpenWarnings() {
      logger.warn(warning)
    }
  }

  private static func waitForLogToFlush(_ log: AsyncLogWriter, on loop: EventLoop) {
    let wakeups = loop.scheduleRepeating(every: .milliseconds(1)) {}
    _ = loop.run(atMost: logDrainTimeout) { log.isDrained }
    wakeups.cancel()
  }

  private static func raiseOpenFilesLimit(_ logger: Logger) {
    do {
      try Machine.raiseOpenFilesLimit()
    } catch {
      logger.warn("failed to raise the open file limit", ["error": "\(error)"])
    }
  }

  private static func wrappingErrno<Value>(
    _ operation: String, _ body: () throws(Errno) -> Value
  ) throws(StartError) -> Value {
    do { return try body() } catch { throw .system(operation, error) }
  }

  private static func makePeerTransport(
    _ configuration: StoreConfiguration, _ loop: EventLoop, _ logger: Logger,
    _ workers: WorkerPool, _ delegate: any PeerTransportDelegate
  ) throws(StartError) -> PeerTransport {
    do {
      return try PeerTransport(
        configuration: configuration, loop: loop, logger: logger, workers: workers,
        delegate: delegate)
    } catch {
      throw .tls(error)
    }
  }

  // MARK: - Data

  /// Returns the identity of a new or rebuilt member, or nil if the directory already has one.
  private static func bootstrapIdentity(
    _ configuration: StoreConfiguration, _ workers: WorkerPool, _ logger: Logger, on loop: EventLoop
  ) throws(StartError) -> ClusterIdentity? {
    let directory = configuration.dataDirectory
    guard !Files.exists(directory + "/member/snap") else { throw .etcdDataDirectory(directory) }
    for files in [configuration.clientTLS, configuration.peerTLS] {
      try files?.generated?.generateIfNeeded(logger)
    }
    let settings: ChannelSettings
    do { settings = try PeerTransport.makeChannelSettings(configuration, workers).dial } catch {
      throw .tls(error)
    }
    try ForceNewClusterOperation.requireLostQuorum(configuration, settings, loop: loop)
    let rebuild = MemberRebuild(configuration: configuration, logger: logger)
    if let rebuiltIdentity = try rebuild.rebuildIfNeeded(settings, loop: loop) {
      return rebuiltIdentity
    }
    guard !Files.exists(directory + "/member") else { return nil }
    if Files.exists(directory + "/" + CheckpointSummary.file.text),
      !Files.exists(directory + "/member.new")
    {
      throw .member(.identityLost(remains: CheckpointSummary.file), directory: directory)
    }
    guard !configuration.forcesNewCluster else { throw .noDataForNewCluster(directory) }
    return try MemberBootstrap(configuration: configuration).determineIdentity(settings, loop: loop)
  }

  private static func readClusterIdentity(
    _ configuration: StoreConfiguration, disk: DiskThread
  ) throws(StartError) -> ClusterIdentity {
    let directory = configuration.dataDirectory
    let stored = try readMemberIdentity(from: disk, in: directory)
    guard let stored else { return ClusterIdentity(bootstrapping: configuration) }
    return .resolve(
      stored, saved: try ClusterIdentity.read(in: directory), configuration: configuration)
  }

  private static func recoverMember(
    _ configuration: StoreConfiguration, _ clusterIdentity: inout ClusterIdentity, disk: DiskThread,
    mark: AppliedEntryMark?, _ logger: Logger
  ) throws(StartError) -> StoreMember {
    let directory = configuration.dataDirectory
    var memberConfiguration = try makeMemberConfiguration(configuration, clusterIdentity)
    let stored = try readMemberIdentity(from: disk, in: directory)
    // A joining member cannot derive its IDs from its flags, so save them before creating the
    // member.
    if stored == nil { try clusterIdentity.save(in: directory) }
    if stored == clusterIdentity.identity,
      let singleMemberList = try ForceNewClusterOperation.run(
        memberConfiguration, isRequested: configuration.forcesNewCluster, in: directory, disk: disk,
        logger)
    {
      clusterIdentity.memberList = singleMemberList
      memberConfiguration.memberList = singleMemberList
    }
    let time = ClockReading(instant: Machine.now(), wall: Machine.wallTime())
    let member: StoreMember
    do throws(MemberError) {
      member = try StoreMember.recover(
        memberConfiguration, disk: disk, time: time, seed: Machine.randomUInt64(), mark: mark,
        map: { mapFile(of: $0, in: directory) })
    } catch {
      throw .member(error, directory: directory)
    }
    if let position = member.tornLogPosition {
      logger.warn(
        "discarded an incomplete write at the end of the write-ahead log", ["position": position])
    }
    for gate in configuration.integrity.ignoredFeatureGates {
      logger.warn(
        "feature gate \(gate) has no effect on this store; you can remove it from "
          + "--feature-gates")
    }
    if let key = memberConfiguration.encryption.current {
      logger.info("the data directory is encrypted", ["key": Hex.zeroPadded(key.name)])
    }
    clusterIdentity.memberList = member.peers.memberList
    if try ClusterIdentity.read(in: directory) != clusterIdentity {
      try clusterIdentity.save(in: directory)
    }
    return member
  }

  static func mapFile(of file: FilePath, in directory: String) -> FileMapping? {
    // On failure the member reads the file instead, and reports any error then.
    try? FileMapping("\(directory)/\(file.text)")
  }

  private static func readMemberIdentity(
    from disk: DiskThread, in directory: String
  ) throws(StartError) -> MemberIdentity? {
    do { return try .read(from: disk) } catch { throw .member(error, directory: directory) }
  }

  private static func makeMemberConfiguration(
    _ configuration: StoreConfiguration, _ clusterIdentity: ClusterIdentity
  ) throws(StartError) -> MemberConfiguration {
    let localMember = MemberConfiguration.InitialMember(
      id: clusterIdentity.identity.member, name: configuration.name,
      peerURLs: configuration.local.peerURLs.map(\.text))
    var result = MemberConfiguration(
      id: localMember.id, clusterID: clusterIdentity.identity.cluster,
      initialMembers: [localMember], clientURLs: configuration.advertiseClientURLs.map(\.text),
      heartbeat: configuration.heartbeatInterval, electionTicks: configuration.electionTicks)
    if !clusterIdentity.memberList.members.isEmpty {
      result.memberList = clusterIdentity.memberList
    }
    result.encryption = try KeyFile.read(configuration.encryptionKeyFile)
    result.proposedTokenSecret = SecureRandom.bytes(32)
    result.limits.learnersMax = configuration.learnersMax
    result.limits.quotaBytes = configuration.quotaBytes ?? .max
    result.limits.autoCompaction = configuration.autoCompaction
    result.limits.hashCheckPeriod = configuration.integrity.checkPeriod
    result.limits.requiresInitialHashCheck = configuration.integrity.requiresInitialCheck
    result.limits.transactionOperationsMax = configuration.transactionOperationsMax
    result.limits.requestBytesMax = configuration.requestBytesMax
    result.limits.watchProgressPeriod = configuration.watchProgressInterval
    if let path = configuration.certificateRolesFile {
      result.certificateRoles = try readCertificateRoles(path).document
    }
    return result
  }

  private static func saveAppliedMark(_ mark: AppliedMarkFile, _ logger: Logger) {
    do { try mark.saveToDisk() } catch {
      logger.warn(
        "failed to save the last applied Raft index; after a reboot, this member will not "
          + "serve requests until it has found a leader",
        ["error": "\(error)"])
    }
  }

  /// Reads and validates the roles file at startup, when the user can see the error.
  static func readCertificateRoles(
    _ path: String
  ) throws(StartError) -> (document: Bytes, roles: CertificateRoles) {
    let document: Bytes
    do { document = try Files.read(path) } catch { throw .roles(path: path, error) }
    do {
      return (document, try CertificateRoles(parsing: document))
    } catch {
      throw .rolesInvalid(path: path, error)
    }
  }
}
