import Base
import EventLoop
import Linux
import NodeAgentCore

/// The standard streams of a container's first process: its output flows into its log and to the
/// clients that are attached, and their input flows to it.
///
/// They outlive a supervisor. Output goes through named fifos that the container holds open for
/// reading too, so that a write waits for the next supervisor instead of failing. The other end of
/// an input or a terminal is held by a keeper, from which the next supervisor copies it.
final class ContainerStreams: StreamTarget {
  private(set) var input: ContainerInput?
  private let console: ContainerConsole
  /// Whether the container runs for one client, which must get all of its output.
  private let isForClient: Bool
  private let directory: AttemptDirectory
  private let context: SupervisorContext
  let log: ContainerLogWriter
  private var isLogFailing = false
  private var outputs: [ContainerOutput] = []
  private var sessions: [ClientSession] = []

  /// A client that is so far behind is sent away, because the log must not wait for it.
  private static let lagMebibytesMax = 8

  init(_ spec: ContainerSpec, attempt: Int, _ context: SupervisorContext) throws(Errno) {
    self.context = context
    isForClient = spec.awaitsAttach
    console = spec.oci?.console ?? ContainerConsole()
    directory = AttemptDirectory(pod: context.directory, container: spec.name)
    log = try ContainerLogWriter(
      container: spec.name, attempt: attempt, in: context.directory, logger: context.logger)
  }

  // MARK: - The container's side

  /// Makes the ends that a new process gets.
  func makeStandardIO() throws(Errno) -> StandardIO {
    if console.isTerminal { return .terminal(columns: 0, rows: 0) }
    var ends: [SharedDescriptor?] = [nil]
    if console.hasInput {
      let pipe = try SharedDescriptor.pipe()
      try holdOpen(pipe.writer)
      ends[0] = pipe.reader
    }
    for stream in CRILogEncoder.Stream.allCases {
      try Files.makeNode(directory.fifo(stream), .fifo)
      // Any user of the container may open /dev/stdout; the folder keeps the host's users out.
      try Files.setMode(directory.fifo(stream), 0o666)
      ends.append(SharedDescriptor(try Files.open(directory.fifo(stream), [.read, .write])))
    }
    return .descriptors(ends)
  }

  /// Begins to read. Until the process is made, its streams carry only runc's own complaints.
  func connect(to launch: LaunchedProcess) throws(Errno) {
    if let terminal = launch.terminal { try holdOpen(terminal) } else { try readFifos() }
  }

  /// Reconnects to the streams after the previous supervisor was lost.
  func reconnect() throws(Errno) {
    if !console.isTerminal { try readFifos() }
    context.tryOrLog("reconnect to the stdin of container \(directory.container)") {
      if let descriptor = try directory.stdinHolder.heldDescriptor(boot: context.boot) {
        try use(descriptor)
      }
    }
  }

  private func holdOpen(_ end: SharedDescriptor) throws(Errno) {
    var holder = PauseSpecification()
    holder.inheritedDescriptor = end.file.rawValue
    try directory.stdinHolder.ensure(holder, boot: context.boot)
    try use(end)
  }

  private func use(_ end: SharedDescriptor) throws(Errno) {
    input = try ContainerInput(end, loop: context.loop)
    input?.onWritable = { [weak self] in
      for session in self?.sessions ?? [] { session.resumeInput() }
    }
    if console.isTerminal { try read(end.file.duplicate(), as: .output) }
  }

  private func readFifos() throws(Errno) {
    for stream in CRILogEncoder.Stream.allCases {
      try read(Files.open(directory.fifo(stream), [.read, .nonblocking]), as: stream)
    }
  }

  private func read(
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
      // A full disk loses lines, never the process.
      if !isLogFailing {
        context.logger.error("failed to write the container log", ["error": error])
      }
      isLogFailing = true
    }
    for session in sessions {
      session.send(bytes, from: stream)
      guard session.unsentCount > Self.lagMebibytesMax << 20 else { continue }
      let cause = "the client fell \(Self.lagMebibytesMax) MiB behind the container's output"
      session.finish(.failed("\(cause): use kubectl logs -f instead"))
    }
  }

  /// Takes the rest of the output, and tells the clients how the container ended.
  func close(code: Int32) {
    for output in outputs { output.drain() }
    outputs = []
    input?.close()
    for session in sessions { session.finish(.exited(code: code)) }
  }

  // MARK: - The clients' side

  var awaitsClient: Bool { isForClient && sessions.isEmpty }

  func attach(_ session: ClientSession) {
    sessions.append(session)
  }

  var acceptsInput: Bool { console.hasInput }

  /// As with containerd, a client whose input has ended is detached, unless that end is the
  /// container's too.
  func inputEnded(of session: ClientSession) {
    if closesInputOnce { endInput() } else { session.finish(.exited(code: 0)) }
  }

  func congestionChanged(of session: ClientSession) {
    guard isForClient else { return }
    context.tryOrLog("read the output of container \(directory.container)") {
      for output in outputs {
        if sessions.contains(where: \.isCongested) { output.pause() } else { try output.resume() }
      }
    }
  }

  func sessionEnded(_ session: ClientSession) {
    sessions.removeAll { $0 === session }
    congestionChanged(of: session)
    if closesInputOnce, session.request?.hasInput == true { endInput() }
  }

  private var closesInputOnce: Bool { console.closesInputOnce && !console.isTerminal }

  private func endInput() {
    context.tryOrLog("close the container's stdin") {
      try directory.stdinHolder.terminate(boot: context.boot)
    }
    input?.end()
  }
}
