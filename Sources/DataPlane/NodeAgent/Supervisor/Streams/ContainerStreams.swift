import Base
import EventLoop
import Linux
import NodeAgentCore

/// The standard streams of a container's main process. Its output goes to its log and to attached
/// clients, and their input goes to the process.
///
/// The streams outlive a supervisor. Output goes through named FIFOs that the container also has
/// open for reading, so a write blocks until the next supervisor instead of failing. A
/// `PauseProcess` holds the other end of stdin or the terminal, for the next supervisor to copy.
final class ContainerStreams: ExecAttachTarget {
  private(set) var input: ContainerInput?
  private let console: ContainerConsole
  /// Whether the container waits for a client to attach, which must get all of its output.
  private let isForClient: Bool
  private let directory: ContainerAttemptDirectory
  private let context: SupervisorContext
  let log: ContainerLogWriter
  private var isLogFailing = false
  private var outputs: [ContainerOutput] = []
  private var sessions: [ExecAttachSession] = []

  /// A client that lags by more than this is disconnected, because the log must not wait for it.
  private static let lagMebibytesMax = 8

  init(_ spec: ContainerSpec, attempt: Int, _ context: SupervisorContext) throws(Errno) {
    self.context = context
    isForClient = spec.awaitsAttach
    console = spec.oci?.console ?? ContainerConsole()
    directory = ContainerAttemptDirectory(pod: context.directory, container: spec.name)
    log = try ContainerLogWriter(
      container: spec.name, attempt: attempt, in: context.directory, logger: context.logger)
  }

  // MARK: - The container's side

  func makeStandardIO() throws(Errno) -> StandardIO {
    if console.isTerminal { return .terminal(columns: 0, rows: 0) }
    var ends: [SharedDescriptor?] = [nil]
    if console.hasInput {
      let pipe = try SharedDescriptor.makePipe()
      try holdStdinOpen(pipe.writer)
      ends[0] = pipe.reader
    }
    for stream in CRILogEncoder.Stream.allCases {
      try Files.makeNode(directory.fifoPath(stream), .fifo)
      // Any user in the container may open /dev/stdout. The directory's mode excludes host users.
      try Files.setMode(directory.fifoPath(stream), 0o666)
      ends.append(SharedDescriptor(try Files.open(directory.fifoPath(stream), [.read, .write])))
    }
    return .descriptors(ends)
  }

  /// Starts reading. Until the process is created, its streams contain only runc's own errors.
  func connect(to launch: LaunchedProcess) throws(Errno) {
    if let terminal = launch.terminal {
      try holdStdinOpen(terminal)
    } else {
      try startReadingFIFOs()
    }
  }

  /// Reconnects to the streams after the previous supervisor was lost.
  func reconnect() throws(Errno) {
    if !console.isTerminal { try startReadingFIFOs() }
    context.tryOrLog("reconnect to the stdin of container \(directory.container)") {
      if let descriptor = try directory.stdinHolder.copyInheritedDescriptor(boot: context.boot) {
        try useAsStdin(descriptor)
      }
    }
  }

  private func holdStdinOpen(_ end: SharedDescriptor) throws(Errno) {
    var holder = PauseProcessSpecification()
    holder.inheritedDescriptor = end.file.rawValue
    try directory.stdinHolder.ensureRunning(holder, boot: context.boot)
    try useAsStdin(end)
  }

  private func useAsStdin(_ end: SharedDescriptor) throws(Errno) {
    input = try ContainerInput(end, loop: context.loop)
    input?.onWritable = { [weak self] in
      for session in self?.sessions ?? [] { session.resumeInput() }
    }
    if console.isTerminal { try startReading(end.file.duplicate(), as: .output) }
  }

  private func startReadingFIFOs() throws(Errno) {
    for stream in CRILogEncoder.Stream.allCases {
      try startReading(Files.open(directory.fifoPath(stream), [.read, .nonblocking]), as: stream)
    }
  }

  private func startReading(
    _ reader: consuming FileDescriptor, as stream: CRILogEncoder.Stream
  ) throws(Errno) {
    outputs.append(
      try ContainerOutput(reader, loop: context.loop) { [weak self] bytes, isEnd in
        self?.forward(bytes, from: stream, isEnd: isEnd)
      })
  }

  private func forward(_ bytes: Bytes, from stream: CRILogEncoder.Stream, isEnd: Bool) {
    do throws(Errno) {
      try log.write(bytes, from: stream, isEnd: isEnd)
      isLogFailing = false
    } catch {
      // A full disk loses log lines, but must never stop the process.
      if !isLogFailing {
        context.logger.error("failed to write the container log", ["error": error])
      }
      isLogFailing = true
    }
    for session in sessions {
      session.send(bytes, from: stream)
      guard session.unsentCount > Self.lagMebibytesMax << 20 else { continue }
      let cause = "the client fell \(Self.lagMebibytesMax) MiB behind the container's output"
      session.sendFinalFrame(.failed("\(cause): use kubectl logs -f instead"))
    }
  }

  /// Reads the remaining output, and sends the exit code to the clients.
  func close(code: Int32) {
    for output in outputs { output.drain() }
    outputs = []
    input?.close()
    for session in sessions { session.sendFinalFrame(.exited(code: code)) }
  }

  // MARK: - The clients' side

  var awaitsClient: Bool { isForClient && sessions.isEmpty }

  func attach(_ session: ExecAttachSession) {
    sessions.append(session)
  }

  var acceptsInput: Bool { console.hasInput }

  /// As in containerd, a client that closes its input is detached, unless that also closes the
  /// container's stdin.
  func inputEnded(of session: ExecAttachSession) {
    if closesInputOnce { endInput() } else { session.sendFinalFrame(.exited(code: 0)) }
  }

  func congestionChanged(of session: ExecAttachSession) {
    guard isForClient else { return }
    context.tryOrLog("read the output of container \(directory.container)") {
      for output in outputs {
        if sessions.contains(where: \.isCongested) { output.pause() } else { try output.resume() }
      }
    }
  }

  func sessionEnded(_ session: ExecAttachSession) {
    sessions.removeAll { $0 === session }
    congestionChanged(of: session)
    if closesInputOnce, session.request?.hasInput == true { endInput() }
  }

  private var closesInputOnce: Bool { console.closesInputOnce && !console.isTerminal }

  private func endInput() {
    context.tryOrLog("close the container's stdin") {
      try directory.stdinHolder.terminate(boot: context.boot)
    }
    input?.sendEOF()
  }
}
