import Base
import EventLoop
import Linux
import NodeAgentCore
import Objects

/// One execution of a container, from its creation or adoption until its cleanup.
final class ContainerAttempt {
  private let spec: ContainerSpec
  private let number: Int
  private let context: SupervisorContext
  private let directory: ContainerAttemptDirectory
  private let driver: any ContainerDriver
  private let streams: ContainerStreams
  private let report: (PodSupervisorCore.Event) -> Void
  /// The container's main process, while it is monitored.
  private var process: ProcessIdentity?
  /// The watcher and the handle for an adopted process, which is not a child of this supervisor.
  private var watcher: ProcessWatcher?
  private var handle: ProcessDescriptor?
  private var commands: [WeakExecProcess] = []
  /// The runtime ID of a container whose program waits for a client to attach.
  private var deferredRuntimeID: String?
  /// Whether a stop signal was sent. The container must not be paused afterward.
  private var isStopping = false

  private struct WeakExecProcess {
    weak var process: ExecProcess?
  }

  /// The exit code that attached clients get if the exit was not observed.
  private static let unknownCode: Int32 = 137

  init(
    _ spec: ContainerSpec, number: Int, qosClass: PodResources.QoSClass,
    _ context: SupervisorContext, report: @escaping (PodSupervisorCore.Event) -> Void
  ) throws(HostOperationError) {
    self.spec = spec
    self.number = number
    self.context = context
    self.report = report
    directory = ContainerAttemptDirectory(pod: context.directory, container: spec.name)
    if let oci = spec.oci {
      driver = try RuncDriver(spec, oci, context)
    } else {
      driver = try HostProcessDriver(spec, in: context.directory, oomScore: qosClass.oomScore())
    }
    streams = try mapErrnoToHostFailure(to: "open the container's log") { () throws(Errno) in
      try ContainerStreams(spec, attempt: number, context)
    }
  }

  // MARK: - Starting

  /// Creates the container's process. Reports `spawned` or `startFailed`, unless it throws.
  func spawn(in pod: PodStateSnapshot) throws(HostOperationError) {
    // The directory still exists only if the previous cleanup failed.
    if directory.exists {
      try ContainerCleanup.removeAttempt(directory, process: nil, boot: context.boot)
    }
    let stdio = try mapErrnoToHostFailure(to: "create the container's standard streams") {
      () throws(Errno) in
      try Files.makeDirectories(directory.path)
      return try streams.makeStandardIO()
    }
    try driver.createMainProcess(stdio, in: pod) { [self] outcome in
      do throws(HostOperationError) {
        let launch = try outcome.get()
        try mapErrnoToHostFailure(to: "monitor the container") { () throws(Errno) in
          try watch(launch)
        }
      } catch {
        report(.startFailed(name: spec.name, attempt: number, message: error.message))
      }
    }
  }

  private func watch(_ launch: LaunchedProcess) throws(Errno) {
    try streams.connect(to: launch)
    let child = try ProcessIdentity(ofChild: launch.pid, boot: context.boot)
    process = child
    report(.spawned(name: spec.name, attempt: number, child, runtimeID: launch.runtimeID))
    context.children.watch(child.pid) { [self] exit in
      report(.exited(name: spec.name, completeAndSaveExitStatus(child, ProcessExitStatus(exit))))
    }
  }

  /// Adopts a process that a previous supervisor recorded.
  func adopt(_ orphan: ProcessIdentity) throws(Errno) -> PodSupervisorCore.RecoveredContainer {
    do throws(Errno) {
      try streams.reconnect()
      if try orphan.waitForExit(within: .zero, boot: context.boot) { throw .noProcess }
      handle = try orphan.openProcessDescriptor(boot: context.boot)
      watcher = try ProcessWatcher(pid: orphan.pid, loop: context.loop) { [self] in
        report(.exited(name: spec.name, completeAndSaveExitStatus(orphan, exitStatus(of: orphan))))
      }
      process = orphan
      return .alive
    } catch {
      // Missing FIFOs mean that the container is being cleaned up, or that its output is lost.
      guard error == .noProcess || error == .notFound else { throw error }
      let end =
        try orphan.hasCalledExec() ? exitStatus(of: orphan) : directory.recordedExit(of: orphan)
      return completeAndSaveExitStatus(orphan, end).map { .exited($0) } ?? .needsCleanup
    }
  }

  func unpause(runtimeID: String) {
    if streams.awaitsClient {
      deferredRuntimeID = runtimeID
      return
    }
    context.tryOrLog("link the log of container \(spec.name) in \(PodLogFiles.linksDirectory)") {
      try streams.log.createContainerLogLink(containerID: runtimeID.isEmpty ? processID : runtimeID)
    }
    let fail = { [report, name = spec.name, number] (failure: HostOperationError) in
      report(.startFailed(name: name, attempt: number, message: failure.message))
    }
    do throws(HostOperationError) {
      let hasExecuted = try mapErrnoToHostFailure(to: "inspect the container") { () throws(Errno) in
        try process?.hasCalledExec() ?? true
      }
      try driver.unpause(runtimeID: runtimeID, hasExecuted: hasExecuted, onFailure: fail)
    } catch {
      fail(error)
    }
  }

  /// The container ID of a host process: 64 hexadecimal digits, as log collectors expect.
  private var processID: String {
    let parts: [UInt64] = [0, 0, UInt64(clamping: process?.pid ?? 0), process?.startTicks ?? 0]
    return parts.map { Hex.zeroPadded($0) }.joined()
  }

  // MARK: - Running

  func send(_ signal: PodSupervisorCore.StopSignal) {
    guard let process else { return }
    isStopping = true
    context.tryOrLog("signal container \(spec.name)") { try driver.send(signal, to: process) }
    context.tryOrLog("unpause container \(spec.name)") { try directory.unpause() }
  }

  var isRunning: Bool { process != nil }

  func serveExecOrAttach(_ request: StreamRequest, _ session: ExecAttachSession)
    throws(HostOperationError)
  {
    if request.command.isEmpty {
      session.target = streams
      streams.attach(session)
      if let id = deferredRuntimeID.take() { unpause(runtimeID: id) }
      return session.startStreaming()
    }
    let exec = DockerCompatibility.ExecOptions(request.command)
    try spec.authorizeExec(exec)
    if let name = exec.signal {
      try sendRequestedSignal(name)
      return session.sendFinalFrame(.exited(code: 0))
    }
    if directory.isPaused { throw HostOperationError(ContainerAttemptDirectory.pausedMessage) }
    let command = ExecProcess(for: session, context)
    session.target = command
    commands = commands.filter { $0.process != nil } + [WeakExecProcess(process: command)]
    try command.start(request, by: driver)
  }

  private func sendRequestedSignal(_ name: String) throws(HostOperationError) {
    switch name {
    case DockerCompatibility.pauseSignal:
      if isStopping { throw HostOperationError("cannot pause a container that is stopping") }
      if directory.isPaused { throw HostOperationError("the container is already paused") }
      try directory.pause()
    case DockerCompatibility.unpauseSignal: try directory.unpause()
    default:
      guard let signal = Signal(stopSignal: name) else {
        throw HostOperationError("unknown signal \(name)")
      }
      try mapErrnoToHostFailure(to: "send \(name)") { () throws(Errno) in
        try process?.signal(signal, boot: context.boot)
      }
    }
  }

  // MARK: - Exiting

  /// Reads the zombie first, because the agent writes the `ExitRecord` before it reaps the process.
  private func exitStatus(of orphan: ProcessIdentity) -> ProcessExitStatus? {
    let unreaped = Process.exitStatus(ofZombie: orphan.pid, startTicks: orphan.startTicks)
    return directory.recordedExit(of: orphan)
      ?? (unreaped ?? handle?.exit).map(ProcessExitStatus.init)
  }

  /// Completes the exit status with data that the cleanup will destroy, and saves it.
  private func completeAndSaveExitStatus(_ exited: ProcessIdentity, _ end: ProcessExitStatus?)
    -> ProcessExitStatus?
  {
    process = nil
    streams.close(code: end?.shellCode ?? Self.unknownCode)
    guard var end else { return nil }
    end.wasOutOfMemory = end.wasOutOfMemory || driver.cgroup.outOfMemoryKills > 0
    end.resourceUsage = driver.cgroup.consumption
    context.tryOrLog("record the exit of container \(spec.name)") {
      if let oci = spec.oci, end.message.isEmpty {
        let message = TerminationMessage(oci, in: directory)
        end.message = try message.read(attempt: number, hasFailed: end.shellCode != 0)
      }
      try directory.write(ExitRecord(process: exited, status: end))
    }
    return end
  }

  /// Releases all resources and stops reporting. `ContainerCleanup` does the remaining cleanup.
  func close() {
    if let process { context.children.unwatch(process.pid) }
    watcher?.cancel()
    watcher = nil
    context.tryOrLog("stop runc") { try driver.cancelStart() }
    for command in commands { command.process?.kill() }
    streams.close(code: Self.unknownCode)
  }
}
