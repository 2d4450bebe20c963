import Base
public import EventLoop
public import Linux
import NodeAgentCore

/// The one process that starts, watches and ends a pod's containers, as `PodSupervision` decides.
/// It outlives the node agent and talks to it through files: `orders` in, `record` out (see
/// `PodDirectory`). It has one thread, and sleeps while its containers are silent.
public final class PodSupervisor {
  private let context: SupervisorContext
  private let lock: FileDescriptor
  private let host: CoreHost<PodSupervision>
  private var attempts: [String: Attempt] = [:]
  private var isFolderSynced = false
  private var isDone = false

  /// Why no supervisor runs; each has an exit code of its own.
  public enum Failure: Error {
    /// Another supervisor holds the lock.
    case locked
    case folder(PodDirectoryError)
    case system(String, Errno)
    /// A container that a lost supervisor left cannot be taken over; it runs on.
    case adoption(container: String, cause: String)

    /// The exit code, as sysexits.h numbers them.
    public var exitCode: Int32 {
      switch self {
      case .locked: 75
      case .folder, .system: 74
      case .adoption: 70
      }
    }

    public var message: String {
      switch self {
      case .locked: "another pod supervisor is already running for this pod"
      case .folder(let error): error.message
      case .system(let what, let errno): "\(what): \(errno)"
      case .adoption(let container, let cause): "container \(container): \(cause)"
      }
    }
  }

  /// How long a node that goes down waits for its processes.
  private static let shutdownGraceMilliseconds: Int64 = 10_000
  /// How long clients may take to read the last output of a pod that has ended.
  private static let farewellLimit = Duration.seconds(5)
  /// How long the copy of runc is used. Each agent makes a new one, and old pods must not keep all.
  private static let runcCopyLife = Duration.seconds(10)

  /// Takes the pod's lock, or fails at once. Call it before any other thread is started.
  public init(folder: PodDirectory, runc: RuncCopy, loop: EventLoop, logger: Logger) throws(Failure)
  {
    do throws(Errno) {
      lock = try Files.open(folder.lockPath, [.write, .create], mode: 0o600)
      let boot = try HostIdentity.boot()
      context = SupervisorContext(
        folder: folder, loop: loop, logger: logger, boot: boot, runc: runc)
    } catch {
      throw .system("cannot start the pod supervisor in \(folder.path)", error)
    }
    guard try Self.take(lock, of: folder) else { throw .locked }
    // Only now: until it ended, the supervisor before this one may still have written.
    do throws(PodDirectoryError) {
      host = CoreHost(
        PodSupervision(record: try folder.recoverRecord(logger: logger) ?? ObservedPodState()),
        on: loop)
    } catch {
      throw .folder(error)
    }
    host.carryOut { [weak self] in self?.perform($0) }
  }

  /// Takes the lock, and writes this process's pid into its file. It tries for half a second: an
  /// agent that asks for the lock's state holds it for a moment, and so does a child of a killed
  /// supervisor until its exec. It never waits for a living supervisor: if that one were told to
  /// end, this one would take its place unnoticed, on a node that is going down.
  private static func take(
    _ lock: borrowing FileDescriptor, of folder: PodDirectory
  ) throws(Failure) -> Bool {
    let deadline = Machine.now() + .milliseconds(500)
    do throws(Errno) {
      while try !lock.tryLock() {
        guard Machine.now() < deadline, try folder.lockHolder() == nil else { return false }
        pause(milliseconds: 5)
      }
      try lock.truncate(to: 0)
      try lock.write(Bytes("\(Machine.processID)\n"), at: 0)
      return true
    } catch {
      throw .system(folder.lockPath, error)
    }
  }

  /// Serves until nothing runs and nothing is expected.
  public func run() throws(Failure) {
    let port: StreamPort
    let remains: [AttemptDirectory]
    do throws(Errno) {
      port = try listen()
      remains = try AttemptDirectory.all(in: context.folder)
      try Files.removeTree(context.folder.callsPath)
    } catch {
      throw .system("cannot start the pod supervisor in \(context.folder.path)", error)
    }
    // Read the desired state after `listen`, so that no update notification is missed.
    let orders: DesiredPodState?
    do throws(PodDirectoryError) {
      orders = try context.folder.orders()
    } catch {
      throw .folder(error)
    }
    host.take(.start(boot: context.boot, found: try adopt(remains, orders)))
    if let orders { host.take(.ordered(orders)) }
    _ = context.loop.schedule(after: Self.runcCopyLife, context.runc.release)
    context.loop.run { isDone }
    _ = context.loop.run(atMost: Self.farewellLimit) { port.sessionCount == 0 }
    context.children.reap()
    context.tolerating("stop the pause process") {
      try context.folder.pause.end(boot: context.boot)
    }
    context.children.reap()
  }

  // MARK: - Events

  private func listen() throws(Errno) -> StreamPort {
    try Machine.becomeSubreaper()
    Signal.pipe.ignore()
    _ = try SignalSource([.child, .terminate, .interrupt], loop: context.loop, handler: received)
    return try StreamPort(context, onRing: readFiles) { [self] name in
      let isOpen = host.core.record[name]?.running != nil && attempts[name]?.isRunning == true
      return isOpen ? attempts[name] : nil
    }
  }

  private func adopt(
    _ remains: [AttemptDirectory], _ orders: DesiredPodState?
  ) throws(Failure) -> [String: PodSupervision.Finding] {
    var found: [String: PodSupervision.Finding] = [:]
    for folder in remains { found[folder.container] = .remains }
    for spec in orders?.containers.map(\.spec) ?? [] {
      guard let running = host.core.record[spec.name]?.running, running.process.boot == context.boot
      else { continue }
      do throws(HostFailure) {
        let attempt = try Attempt(
          spec, number: running.attempt, quality: orders?.oomQuality ?? .bestEffort, context,
          report: host.take)
        attempts[spec.name] = attempt
        found[spec.name] = try trying(to: "recover the running container") { () throws(Errno) in
          try attempt.adopt(running.process)
        }
      } catch {
        throw .adoption(container: spec.name, cause: error.message)
      }
    }
    return found
  }

  private func readFiles() {
    do throws(PodDirectoryError) {
      if !host.core.record.containers.isEmpty,
        try PodDirectory.unlessDamaged(context.folder.record) == nil
      {
        context.folder.setAside(PodDirectory.recordName, logger: context.logger)
        save()
      }
      if let orders = try context.folder.orders() { host.take(.ordered(orders)) }
    } catch {
      context.logger.error("failed to read the pod's state files", ["error": error.message])
    }
  }

  private func received(_ signal: Signal) {
    if signal == .child { return context.children.reap() }
    context.logger.info("shutting down", ["signal": signal.number])
    host.take(.shutdown(graceMilliseconds: Self.shutdownGraceMilliseconds))
  }

  // MARK: - Effects

  private func perform(_ effect: PodSupervision.Effect) {
    switch effect {
    case .spawn(let spec, let attempt): spawn(spec, number: attempt)
    case .save: save()
    case .open(let name): attempts[name]?.open(runtimeID: host.core.record[name]?.runtimeID ?? "")
    case .signal(let name, let signal): attempts[name]?.send(signal)
    case .sweep(let name, let process): sweep(name, process)
    case .resize(let pod, let containers): resize(pod, containers)
    case .wake(let due): host.wake(at: due)
    case .end:
      host.close()
      isDone = true
    }
  }

  private func spawn(_ spec: ContainerSpec, number: Int) {
    guard let orders = host.core.orders else { preconditionFailure("a spawn follows orders") }
    let pod = PodSetting(orders: orders, record: host.core.record)
    do throws(HostFailure) {
      let attempt = try Attempt(
        spec, number: number, quality: orders.oomQuality, context, report: host.take)
      context.tolerating("remove old logs") {
        try PodLogs(context.folder).removeOld(container: spec.name, attempt: number)
      }
      try attempt.spawn(in: pod)
      attempts[spec.name] = attempt
      // While runc makes the container this costs no time.
      context.tolerating("flush the pod directory to disk", syncFolder)
    } catch {
      host.take(.startFailed(name: spec.name, attempt: number, message: error.message))
    }
  }

  private func sweep(_ name: String, _ process: ProcessIdentity?) {
    attempts.removeValue(forKey: name)?.close()
    let folder = AttemptDirectory(pod: context.folder, container: name)
    context.tolerating("clean up container \(name)") {
      try ContainerRemains.remove(folder, process: process, boot: context.boot)
    }
  }

  private func resize(_ pod: PodResources, _ containers: [String: ContainerResources]) {
    do throws(HostFailure) {
      try ContainerCgroups(context.folder).resize(pod: pod, containers: containers)
      host.take(.resized(failure: nil))
    } catch {
      host.take(.resized(failure: error.message))
    }
  }

  /// Makes the record durable. On a full disk it waits: to go on would risk a second start.
  ///
  /// A start waits for the save before its gate opens: without it, a pod that is never to be
  /// restarted would run again after a loss of power.
  private func save() {
    while true {
      do throws(PodDirectoryError) {
        try context.folder.write(host.core.record)
        return try syncFolder()
      } catch {
        context.logger.error(
          "failed to save the state of the pod's containers to disk; retrying",
          ["error": error.message])
        Self.pause(milliseconds: 1000)
      }
    }
  }

  /// Makes the agent's files durable. Once the pod has begun, the agent syncs what it writes.
  private func syncFolder() throws(PodDirectoryError) {
    if !isFolderSynced { try context.folder.sync() }
    isFolderSynced = true
  }

  /// A time in which nothing else happens.
  private static func pause(milliseconds: Int32) {
    do throws(Errno) {
      var epoll = try Epoll()
      var events: [(data: UInt64, readiness: Epoll.Readiness)] = []
      try epoll.wait(milliseconds: milliseconds, into: &events)
    } catch {
      preconditionFailure("epoll: \(error)")
    }
  }
}
