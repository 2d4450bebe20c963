import Base
public import DeliveryCore
public import EventLoop
import JSON
import Linux

/// The init process of the registry's container. It runs docker-registry once for pulls and once
/// for pushes, restarts both when their certificate is renewed, and collects garbage.
public final class RegistrySupervisor {
  private let loop: EventLoop
  private let logger: Logger
  private let storage = RegistryStorage(RegistryMountPaths.storage)
  private let collector: RegistryGarbageCollector
  private let password: Bytes
  private var servers: [RegistryServerRole: RegistryServerProcess] = [:]
  /// The servers that were sent SIGTERM and are finishing their requests.
  private var terminating: Set<RegistryServerRole> = []
  private var restartTimer: LoopTimer?
  private var isStopping = false
  private var failure: (any Error)?

  /// The delay before a restart. A renewal replaces several files, and the servers must see all of
  /// them.
  private static let debounceDelay = Duration.milliseconds(500)

  /// Throws if the password cannot be read, as outside of the add-on's pod.
  public init(retention: RetentionPolicy, loop: EventLoop, logger: Logger) throws {
    self.loop = loop
    self.logger = logger
    password = try Files.read(RegistryMountPaths.password)
    collector = RegistryGarbageCollector(
      storage: storage, retention: retention, loop: loop, logger: logger)
  }

  /// Serves until SIGTERM. Throws if a server exits unexpectedly. Without an interval, garbage is
  /// collected only on demand.
  public func run(collectingEvery interval: Duration?) throws {
    // Lock the storage, because a previous pod that was force-deleted may still be writing to it.
    let lock = try Files.open(RegistryMountPaths.storage, [.read, .directory])
    try lock.lock()
    Signal.pipe.ignore()
    let signals = try SignalSource(
      [.child, .terminate, .interrupt], loop: loop, handler: handleSignal)
    let watch = try DirectoryWatchSource(loop: loop) { [self] _ in certificatesChanged() }
    _ = try watch.addWatch(RegistryMountPaths.certificates)
    let port = try RegistryAdminServer(collector: collector, loop: loop, logger: logger)
    try startServer(.reader)
    try writePasswordHash()
    try startServer(.writer)
    let schedule = interval.map {
      loop.scheduleRepeating(every: $0) { [collector] in collector.collect { _ in } }
    }
    loop.run { servers.isEmpty || failure != nil }
    schedule?.cancel()
    port.close()
    watch.close()
    signals.close()
    if let failure { throw failure }
    try lock.unlock()
  }

  /// The hash has a low cost factor, because the writer process checks it for each request and the
  /// password is random.
  private func writePasswordHash() throws {
    let input = try Files.open(RegistryMountPaths.password, .read)
    var specification = ProcessSpecification(
      "/usr/bin/htpasswd",
      ["-ciB", "-C", "4", RegistryMountPaths.passwordHash, RegistryServerRole.user])
    specification.descriptors = [input.rawValue, nil, StandardStream.error.rawValue]
    let status = try Process.spawn(specification).wait().shellCode
    try input.close()
    guard status == 0 else { throw RegistryError.programFailed("htpasswd", status: status) }
  }

  private func startServer(_ role: RegistryServerRole) throws {
    if role == .writer { repairStorage() }
    let file = "\(RegistryMountPaths.scratch)/\(role.rawValue).json"
    try Files.replace(file, with: Bytes(role.configuration(secret: password.text).text()))
    servers[role] = try RegistryServerProcess(
      configurationFile: file, storage: storage, loop: loop, logger: logger.named(role.rawValue))
    collector.writer = servers[.writer]
  }

  /// Repairs the storage, and only logs failures. A full volume may prevent a repair, and the
  /// registry must start so that space can be freed.
  private func repairStorage() {
    do {
      for path in try storage.repair() {
        logger.warn("cleaned up an incomplete file from an interrupted image push", ["path": path])
      }
    } catch {
      logger.error(
        "failed to repair the files of interrupted image pushes; starting the registry anyway",
        ["error": "\(error)"])
    }
  }

  // MARK: - Events

  private func handleSignal(_ signal: Signal) {
    if signal == .child { return runOrStopOnFailure(reapExitedServers) }
    isStopping = true
    runOrStopOnFailure(terminateServers)
  }

  /// Schedules a restart of the servers, because docker-registry reads its certificate and its CAs
  /// only at startup.
  private func certificatesChanged() {
    if let restartTimer { loop.cancel(restartTimer) }
    restartTimer = loop.schedule(after: Self.debounceDelay) { [self] in
      logger.info("certificates changed; restarting the registry servers")
      runOrStopOnFailure(terminateServers)
    }
  }

  private func terminateServers() throws {
    for (role, server) in servers where terminating.insert(role).inserted {
      try server.process.signal(.terminate)
    }
  }

  private func reapExitedServers() throws {
    for (role, server) in servers {
      guard let exit = try server.process.reapIfExited() else { continue }
      try server.readLog()
      servers[role] = nil
      guard terminating.remove(role) != nil else {
        throw RegistryError.programFailed(
          "the registry \(role.rawValue) process", status: exit.shellCode)
      }
      if !isStopping { try startServer(role) }
    }
  }

  private func runOrStopOnFailure(_ work: () throws -> Void) {
    do { try work() } catch { failure = error }
  }
}
