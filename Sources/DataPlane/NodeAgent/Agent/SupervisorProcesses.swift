import Base
import EventLoop
import Linux
import NodeAgentCore

/// The agent's hold on its pods' supervisors: it starts them, notices their ends, and as a
/// subreaper inherits the containers of one that is killed. For the main thread only.
final class SupervisorProcesses {
  private let executable: String
  private let loop: EventLoop
  private let logger: Logger
  private let children = ChildReaper()
  private var template: SupervisorTemplateClient?
  /// The pods whose supervisor is a child of this agent.
  private var podsWithChild: Set<PodDirectory> = []
  /// The supervisors that an earlier agent started.
  private var adopted: [PodDirectory: AdoptedSupervisor] = [:]
  private var observedStates: [PodDirectory: ObservedPodState] = [:]

  private enum AdoptedSupervisor {
    case watched(ProcessWatcher)
    /// The lock is changing hands, and its file does not name its holder yet.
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

  /// `onExit` runs once, and within this call if the supervisor cannot be started.
  func start(for pod: PodDirectory, onExit: @escaping (SupervisorExit) -> Void) {
    do throws(Errno) {
      let pid = try runningTemplate(in: Files.directory(of: pod.path)).startSupervisor(for: pod)
      podsWithChild.insert(pod)
      children.watch(pid) { [self] exit in
        podsWithChild.remove(pod)
        onExit(classifyExit(exit, in: pod))
      }
    } catch {
      // A late answer must not be taken for that of the next request.
      stopTemplate()
      logger.error(
        "failed to start a pod supervisor (the process that runs a pod's containers)",
        ["pod": pod.uid, "error": error])
      onExit(.failed("cannot start the pod supervisor: \(error)"))
    }
  }

  private func runningTemplate(in podsDirectory: String) throws(Errno) -> SupervisorTemplateClient {
    if let template { return template }
    let started = try SupervisorTemplateClient(executable: executable, podsDirectory: podsDirectory)
    template = started
    children.watch(started.process.pid) { [self] _ in template = nil }
    return started
  }

  private func stopTemplate() {
    guard let process = template.take()?.process else { return }
    children.unwatch(process.pid)
    do throws(Errno) {
      try process.signal(.kill)
      _ = try process.wait()
    } catch {
      logger.warn(
        "failed to stop the helper process 'keelson supervisor-template'",
        ["error": error])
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

  /// Reads a pod's record and whether a supervisor holds the pod. If one does that is no child,
  /// `onChange` runs when it may have ended.
  func observe(
    _ pod: PodDirectory, onChange: @escaping () -> Void
  ) throws(PodDirectoryError) -> (record: ObservedPodState?, isSupervised: Bool) {
    // The lock first: a record read before the supervisor's end might not be its last.
    let isSupervised = try pod.isSupervised()
    if !isSupervised, !podsWithChild.contains(pod) {
      observedStates[pod] = try pod.recoverObservedState(
        lastKnown: observedStates[pod], logger: logger)
    } else if let record = try PodDirectory.unlessCorrupt(pod.readObservedState) {
      observedStates[pod] = record
    } else if observedStates[pod] != nil {
      // The supervisor writes its record again.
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

  /// Finds containers that have exited although their record says that they run. A supervisor
  /// cannot record an exit while the disk is full or read-only.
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
      // The next check reads it again.
      return false
    }
  }

  /// Watching the lock's file is not enough: the kernel tells of its closing before it unlocks it.
  private func watchLockHolder(of pod: PodDirectory, onChange: @escaping () -> Void)
    -> AdoptedSupervisor
  {
    do throws(Errno) {
      guard let holder = try pod.lockHolder() else { throw .noProcess }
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
    stopTemplate()
    for pod in adopted.keys { unwatch(pod) }
  }

  /// To be called on SIGCHLD; `other` hears of every child that is no supervisor. Children that
  /// other threads have started are left to them.
  func reap(other: (Int32, ProcessExit) -> Void) {
    children.reap { pid, exit in
      recordExit(ofOrphan: pid, exit)
      other(pid, exit)
    }
  }

  /// Leaves a container's end for the pod's next supervisor, which is not that container's parent.
  private func recordExit(ofOrphan pid: Int32, _ exit: ProcessExit) {
    for (pod, record) in observedStates {
      for container in record.containers {
        guard let process = container.running?.process, process.pid == pid else { continue }
        let directory = AttemptDirectory(pod: pod, container: container.name)
        do throws(Errno) {
          guard try process.hasExecuted(), directory.recordedExit(of: process) == nil else {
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
