import Base
import EventLoop
import Linux
import NodeAgentCore

/// Manages the pods' supervisor processes: starts them, detects their exits, and as a subreaper
/// inherits the containers of a killed supervisor. Use it only on the main thread.
final class SupervisorProcesses {
  private let executable: String
  private let loop: EventLoop
  private let logger: Logger
  private let children = ChildReaper()
  private var forkServer: SupervisorForkServerClient?
  /// The pods whose supervisor is a child of this agent.
  private var podsWithChild: Set<PodDirectory> = []
  /// The supervisors that a previous agent started.
  private var adopted: [PodDirectory: AdoptedSupervisorWatch] = [:]
  private var observedStates: [PodDirectory: ObservedPodState] = [:]

  private enum AdoptedSupervisorWatch {
    case watched(ProcessWatcher)
    /// The pod's lock is being acquired or released, so its file does not identify the holder.
    case retrying(LoopTimer)
  }

  private static let logTailBytesMax = 1024
  private static let handoverDelay = Duration.milliseconds(100)

  init(executable: String, loop: EventLoop, logger: Logger) throws(Errno) {
    self.executable = executable
    self.loop = loop
    self.logger = logger
    try Machine.becomeSubreaper()
    Signal.pipe.ignore()
  }

  /// `onExit` is called once, synchronously if the supervisor cannot be started.
  func startSupervisor(for pod: PodDirectory, onExit: @escaping (SupervisorExit) -> Void) {
    do throws(Errno) {
      let pid = try ensureForkServer(in: Files.directory(of: pod.path)).startSupervisor(
        for: pod)
      podsWithChild.insert(pod)
      children.watch(pid) { [self] exit in
        podsWithChild.remove(pod)
        onExit(classifyExit(exit, in: pod))
      }
    } catch {
      // A late response must not be mistaken for the response to the next request.
      stopForkServer()
      logger.error(
        "failed to start a pod supervisor (the process that runs a pod's containers)",
        ["pod": pod.uid, "error": error])
      onExit(.failed("cannot start the pod supervisor: \(error)"))
    }
  }

  private func ensureForkServer(in podsDirectory: String) throws(Errno)
    -> SupervisorForkServerClient
  {
    if let forkServer { return forkServer }
    let started = try SupervisorForkServerClient(
      executable: executable, podsDirectory: podsDirectory)
    forkServer = started
    children.watch(started.process.pid) { [self] _ in forkServer = nil }
    return started
  }

  private func stopForkServer() {
    guard let process = forkServer.take()?.process else { return }
    children.unwatch(process.pid)
    do throws(Errno) {
      try process.signal(.kill)
      _ = try process.wait()
    } catch {
      logger.warn(
        "failed to stop the helper process 'keelson supervisor-template'", ["error": error])
    }
  }

  private func classifyExit(_ exit: ProcessExit, in pod: PodDirectory) -> SupervisorExit {
    switch exit {
    case .exited(0), .exited(PodSupervisor.Failure.locked.exitCode): .normal
    case .exited(let code):
      .failed(lastLogLine(in: pod) ?? "the pod supervisor exited with code \(code)")
    case .killed: .killed
    }
  }

  private func lastLogLine(in pod: PodDirectory) -> String? {
    do throws(Errno) {
      let text = try Files.tail(pod.supervisorLogPath, bytes: Self.logTailBytesMax).text
      return text.split(byte: "\n").last.map(String.init)
    } catch {
      logger.warn(
        "cannot determine why the process that manages a pod exited: failed to read its log",
        ["pod": pod.uid, "error": error])
      return nil
    }
  }

  /// Reads a pod's observed state and whether a supervisor holds its lock. If that supervisor is
  /// not a child process, `onChange` is called when it may have exited.
  func readObservedState(
    _ pod: PodDirectory, onChange: @escaping () -> Void
  ) throws(PodDirectoryError) -> (state: ObservedPodState?, isSupervised: Bool) {
    // Check the lock first: a state read before the supervisor exits might not be its final one.
    let isSupervised = try pod.isSupervised()
    if !isSupervised, !podsWithChild.contains(pod) {
      observedStates[pod] = try pod.recoverObservedState(
        lastKnown: observedStates[pod], logger: logger)
    } else if let record = try PodDirectory.nilIfCorrupt(pod.readObservedState) {
      observedStates[pod] = record
    } else if observedStates[pod] != nil {
      // Makes the supervisor rewrite its corrupt state file.
      try pod.notifySupervisor()
    }
    if !isSupervised {
      unwatch(pod)
    } else if !podsWithChild.contains(pod), adopted[pod] == nil {
      adopted[pod] = watchLockHolder(of: pod) { [self] in
        adopted[pod] = nil
        onChange()
      }
    }
    return (observedStates[pod], isSupervised)
  }

  /// Finds containers that have exited but are recorded as running. A supervisor cannot record an
  /// exit while the disk is full or read-only.
  func unrecordedExits() -> [PodRuntimeEvent] {
    observedStates.flatMap { pod, record in
      record.containers.compactMap(\.running?.process).filter(Self.hasExited).map {
        PodRuntimeEvent.exitUnrecorded(uid: pod.uid, $0)
      }
    }
  }

  private static func hasExited(_ process: ProcessIdentity) -> Bool {
    do throws(Errno) {
      guard let status = try ProcessStatus.read(pid: process.pid) else { return true }
      return status.startTicks != process.startTicks || status.isZombie && status.threadCount <= 1
    } catch {
      // Assume that the process is still running. The next check reads its status again.
      return false
    }
  }

  /// Watches the lock holder's process. Watching the lock file is not enough, because the kernel
  /// reports the close before it releases the lock.
  private func watchLockHolder(of pod: PodDirectory, onChange: @escaping () -> Void)
    -> AdoptedSupervisorWatch
  {
    do throws(Errno) {
      guard let holder = try pod.lockHolderProcess() else { throw .noProcess }
      return .watched(try ProcessWatcher(pid: holder.pid, loop: loop, onExit: onChange))
    } catch {
      return .retrying(loop.schedule(after: Self.handoverDelay, onChange))
    }
  }

  private func unwatch(_ pod: PodDirectory) {
    switch adopted.removeValue(forKey: pod) {
    case .watched(let watcher): watcher.cancel()
    case .retrying(let timer): loop.cancel(timer)
    case nil: break
    }
  }

  func removePod(_ pod: PodDirectory) {
    unwatch(pod)
    observedStates[pod] = nil
  }

  func close() {
    stopForkServer()
    for pod in adopted.keys { unwatch(pod) }
  }

  /// Call this on SIGCHLD. `other` is called for each exited child that is not a supervisor.
  /// Children of other threads are not reaped.
  func reapChildren(other: (Int32, ProcessExit) -> Void) {
    children.reapChildren { pid, exit in
      recordExit(ofOrphan: pid, exit)
      other(pid, exit)
    }
  }

  /// Saves a container's exit status for the pod's next supervisor, which is not its parent.
  private func recordExit(ofOrphan pid: Int32, _ exit: ProcessExit) {
    for (pod, record) in observedStates {
      for container in record.containers {
        guard let process = container.running?.process, process.pid == pid else { continue }
        let directory = ContainerAttemptDirectory(pod: pod, container: container.name)
        do throws(Errno) {
          guard try process.hasCalledExec(), directory.recordedExit(of: process) == nil else {
            continue
          }
          try directory.write(ExitRecord(process: process, status: ProcessExitStatus(exit)))
        } catch {
          logger.warn(
            "failed to record a container's exit status", ["pod": pod.uid, "error": error])
        }
      }
    }
  }
}
