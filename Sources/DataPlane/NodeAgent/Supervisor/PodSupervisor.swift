import Base
public import EventLoop
public import Linux
import NodeAgentCore

/// The per-pod process that starts, monitors and stops the pod's containers, as `PodSupervisorCore`
/// decides. It outlives the node agent and communicates with it through files: it reads the desired
/// state and writes the observed state (see `PodDirectory`). It has one thread, and sleeps while
/// its containers produce no output.
public final class PodSupervisor {
  private let context: SupervisorContext
  private let lock: FileDescriptor
  private let host: CoreHost<PodSupervisorCore>
  private var attempts: [String: ContainerAttempt] = [:]
  private var isDirectorySynced = false
  private var isDone = false

  /// The reason why a supervisor cannot run. It determines the exit code.
  public enum Failure: Error {
    case locked
    case directory(PodDirectoryError)
    case system(String, Errno)
    /// A container of a previous supervisor cannot be adopted. It keeps running.
    case adoption(container: String, cause: String)

    /// The exit code, from sysexits.h.
    public var exitCode: Int32 {
      switch self {
      case .locked: 75
      case .directory, .system: 74
      case .adoption: 70
      }
    }

    public var message: String {
      switch self {
      case .locked: "another pod supervisor is already running for this pod"
      case .directory(let error): error.message
      case .system(let operation, let errno): "\(operation): \(errno)"
      case .adoption(let container, let cause): "container \(container): \(cause)"
      }
    }
  }

  /// How long a node shutdown waits for the pod's processes.
  private static let shutdownGraceMilliseconds: Int64 = 10_000
  /// How long clients may take to read the last output of a terminated pod.
  private static let drainTimeout = Duration.seconds(5)
  /// How long a supervisor keeps its `InMemoryRuncBinary`. Each agent creates a new copy, and
  /// long-running pods must not keep them all in memory.
  private static let runcCopyLifetime = Duration.seconds(10)

  /// Acquires the pod's lock, or fails without waiting. Call it before any other thread is started.
  public init(directory: PodDirectory, runc: InMemoryRuncBinary, loop: EventLoop, logger: Logger)
    throws(Failure)
  {
    do throws(Errno) {
      lock = try Files.open(directory.lockPath, [.write, .create], mode: 0o600)
      let boot = try HostBootIdentity.bootID()
      context = SupervisorContext(
        directory: directory, loop: loop, logger: logger, boot: boot, runc: runc)
    } catch {
      throw .system("cannot start the pod supervisor in \(directory.path)", error)
    }
    guard try Self.acquireLock(lock, of: directory) else { throw .locked }
    // Read the state only after locking, as the previous supervisor may write it until it exits.
    do throws(PodDirectoryError) {
      let observedState = try directory.recoverObservedState(logger: logger) ?? ObservedPodState()
      host = CoreHost(PodSupervisorCore(observedState: observedState), on: loop)
    } catch {
      throw .directory(error)
    }
    host.setEffectHandler { [weak self] in self?.perform($0) }
  }

  /// Acquires the lock, and writes this process's PID to the lock file. It retries for half a
  /// second, because an agent that checks the lock holds it briefly, as does a killed supervisor's
  /// child until its exec. It never waits for a running supervisor: if that one were stopped for a
  /// node shutdown, this one would replace it unnoticed.
  private static func acquireLock(
    _ lock: borrowing FileDescriptor, of directory: PodDirectory
  ) throws(Failure) -> Bool {
    let deadline = Machine.now() + .milliseconds(500)
    do throws(Errno) {
      while try !lock.tryLock() {
        guard Machine.now() < deadline, try directory.lockHolderProcess() == nil else {
          return false
        }
        sleep(milliseconds: 5)
      }
      try lock.truncate(to: 0)
      try lock.write(Bytes("\(Machine.processID)\n"), at: 0)
      return true
    } catch {
      throw .system(directory.lockPath, error)
    }
  }

  /// Runs until no container is running and none is expected to start.
  public func run() throws(Failure) {
    let port: SupervisorStreamListener
    let leftovers: [ContainerAttemptDirectory]
    do throws(Errno) {
      port = try setUpSignalsAndListener()
      leftovers = try ContainerAttemptDirectory.listDirectories(in: context.directory)
      try Files.removeTree(context.directory.callsPath)
    } catch {
      throw .system("cannot start the pod supervisor in \(context.directory.path)", error)
    }
    // Read the desired state after `setUpSignalsAndListener`, so that no notification is missed.
    let desiredState: DesiredPodState?
    do throws(PodDirectoryError) { desiredState = try context.directory.readDesiredState() } catch {
      throw .directory(error)
    }
    host.enqueue(.start(boot: context.boot, found: try adoptContainers(leftovers, desiredState)))
    if let desiredState { host.enqueue(.desiredStateChanged(desiredState)) }
    _ = context.loop.schedule(after: Self.runcCopyLifetime, context.runc.release)
    context.loop.run { isDone }
    _ = context.loop.run(atMost: Self.drainTimeout) { port.sessionCount == 0 }
    context.children.reapChildren()
    context.tryOrLog("stop the pause process") {
      try context.directory.pause.terminate(boot: context.boot)
    }
    context.children.reapChildren()
  }

  // MARK: - Events

  private func setUpSignalsAndListener() throws(Errno) -> SupervisorStreamListener {
    try Machine.becomeSubreaper()
    Signal.pipe.ignore()
    _ = try SignalSource(
      [.child, .terminate, .interrupt], loop: context.loop, handler: handleSignal)
    return try SupervisorStreamListener(context, onNotify: reloadState) { [self] name in
      let isRunning =
        host.core.observedState[name]?.running != nil && attempts[name]?.isRunning == true
      return isRunning ? attempts[name] : nil
    }
  }

  private func adoptContainers(
    _ leftovers: [ContainerAttemptDirectory], _ desiredState: DesiredPodState?
  ) throws(Failure) -> [String: PodSupervisorCore.RecoveredContainer] {
    var recovered: [String: PodSupervisorCore.RecoveredContainer] = [:]
    for directory in leftovers { recovered[directory.container] = .needsCleanup }
    for spec in desiredState?.containers.map(\.spec) ?? [] {
      guard let running = host.core.observedState[spec.name]?.running,
        running.process.boot == context.boot
      else { continue }
      do throws(HostOperationError) {
        let attempt = try ContainerAttempt(
          spec, number: running.attempt, qosClass: desiredState?.oomQoSClass ?? .bestEffort,
          context, report: host.enqueue)
        attempts[spec.name] = attempt
        recovered[spec.name] = try mapErrnoToHostFailure(to: "recover the running container") {
          () throws(Errno) in
          try attempt.adopt(running.process)
        }
      } catch {
        throw .adoption(container: spec.name, cause: error.message)
      }
    }
    return recovered
  }

  private func reloadState() {
    do throws(PodDirectoryError) {
      if !host.core.observedState.containers.isEmpty,
        try PodDirectory.nilIfCorrupt(context.directory.readObservedState) == nil
      {
        context.directory.saveCorruptCopy(
          PodDirectory.observedStateFileName, logger: context.logger)
        saveObservedState()
      }
      if let desiredState = try context.directory.readDesiredState() {
        host.enqueue(.desiredStateChanged(desiredState))
      }
    } catch {
      context.logger.error("failed to read the pod's state files", ["error": error.message])
    }
  }

  private func handleSignal(_ signal: Signal) {
    if signal == .child { return context.children.reapChildren() }
    context.logger.info("shutting down", ["signal": signal.number])
    host.enqueue(.shutdown(graceMilliseconds: Self.shutdownGraceMilliseconds))
  }

  // MARK: - Effects

  private func perform(_ effect: PodSupervisorCore.Effect) {
    switch effect {
    case .spawn(let spec, let attempt): spawnContainer(spec, number: attempt)
    case .save: saveObservedState()
    case .unpause(let name):
      attempts[name]?.unpause(runtimeID: host.core.observedState[name]?.runtimeID ?? "")
    case .signal(let name, let signal): attempts[name]?.send(signal)
    case .cleanUp(let name, let process): cleanUpContainer(name, process)
    case .resize(let pod, let containers): resizeCgroups(pod, containers)
    case .wake(let due): host.scheduleTick(at: due)
    case .exit:
      host.close()
      isDone = true
    }
  }

  private func spawnContainer(_ spec: ContainerSpec, number: Int) {
    guard let desiredState = host.core.desiredState else {
      preconditionFailure("a spawn requires a desired state")
    }
    let pod = PodStateSnapshot(desiredState: desiredState, observedState: host.core.observedState)
    do throws(HostOperationError) {
      let attempt = try ContainerAttempt(
        spec, number: number, qosClass: desiredState.oomQoSClass, context, report: host.enqueue)
      context.tryOrLog("remove old logs") {
        try PodLogFiles(context.directory).removeOldLogs(container: spec.name, attempt: number)
      }
      try attempt.spawn(in: pod)
      attempts[spec.name] = attempt
      // Sync now, while runc is creating the container, so that the sync adds no delay.
      context.tryOrLog("flush the pod directory to disk", syncDirectory)
    } catch {
      host.enqueue(.startFailed(name: spec.name, attempt: number, message: error.message))
    }
  }

  private func cleanUpContainer(_ name: String, _ process: ProcessIdentity?) {
    attempts.removeValue(forKey: name)?.close()
    let directory = ContainerAttemptDirectory(pod: context.directory, container: name)
    context.tryOrLog("clean up container \(name)") {
      try ContainerCleanup.removeAttempt(directory, process: process, boot: context.boot)
    }
  }

  private func resizeCgroups(_ pod: PodResources, _ containers: [String: ContainerResources]) {
    do throws(HostOperationError) {
      try ContainerCgroups(context.directory).resize(pod: pod, containers: containers)
      host.enqueue(.resized(failure: nil))
    } catch {
      host.enqueue(.resized(failure: error.message))
    }
  }

  /// Saves the observed state durably. On a full disk it retries, because continuing could start a
  /// container twice.
  ///
  /// A process executes only after the save. Otherwise a pod that must never restart could run
  /// again after a power failure.
  private func saveObservedState() {
    while true {
      do throws(PodDirectoryError) {
        try context.directory.write(host.core.observedState)
        return try syncDirectory()
      } catch {
        context.logger.error(
          "failed to save the state of the pod's containers to disk; retrying",
          ["error": error.message])
        Self.sleep(milliseconds: 1000)
      }
    }
  }

  /// Makes the agent's files durable. Once the pod has started, the agent syncs its own writes.
  private func syncDirectory() throws(PodDirectoryError) {
    if !isDirectorySynced { try context.directory.sync() }
    isDirectorySynced = true
  }

  /// Blocks the thread, without processing any events.
  private static func sleep(milliseconds: Int32) {
    do throws(Errno) {
      var epoll = try Epoll()
      var events: [(data: UInt64, readiness: Epoll.Readiness)] = []
      try epoll.wait(milliseconds: milliseconds, into: &events)
    } catch {
      preconditionFailure("epoll: \(error)")
    }
  }
}
