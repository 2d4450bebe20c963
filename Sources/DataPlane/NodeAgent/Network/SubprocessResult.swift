public import Base
public import Linux
public import NodeAgentCore

/// The result of running a short-lived program synchronously.
public struct SubprocessResult {
  public let exit: ProcessExit
  public let output: Bytes
  public let errors: Bytes

  /// The search path, extended with the `sbin` directories, which the agent's PATH may lack.
  public static let searchPath =
    (Machine.environmentValue("PATH") ?? "") + ":/usr/local/sbin:/usr/sbin:/usr/bin:/sbin:/bin"
  /// Each output stream is truncated to this size.
  public static let outputBytesMax = 1 << 20
  private static let errorSummaryLengthMax = 300

  /// After `timeout`, the program's whole process group is killed.
  public init(_ program: ProcessSpecification, input: Bytes, timeout: Duration)
    throws(HostOperationError)
  {
    var streams = try mapErrnoToHostFailure(to: "create pipes") { () throws(Errno) in
      try SubprocessPipes(input: input)
    }
    var program = program
    program.descriptors = streams.childDescriptors
    program.newGroup = true
    // A program that outlived the agent could race with the next agent's call for the same pod.
    program.deathSignal = .kill
    let exit = try mapErrnoToHostFailure(to: "run \(program.path)") {
      () throws(Errno) -> ProcessExit? in
      let child = try Process.spawn(program)
      let hasExited = Result { () throws(Errno) in
        try streams.transferData(untilExitOf: child, deadline: Machine.now() + timeout)
      }
      if hasExited != .success(true) { try Process.signalGroup(child.pid, .kill) }
      let exit = try child.wait()
      return try hasExited.get() ? exit : nil
    }
    guard let exit else { throw HostOperationError("\(program.path) timed out after \(timeout)") }
    self.exit = exit
    (output, errors) = (streams.output.buffer.bytes, streams.errors.buffer.bytes)
  }

  public var hasSucceeded: Bool { exit == .exited(code: 0) }

  /// The first line of standard error, or else the exit code.
  public var errorSummary: String {
    errors.text.prefix(Self.errorSummaryLengthMax).split(byte: "\n").first.map(String.init)
      ?? "exit code \(exit.shellCode)"
  }
}

/// The three standard pipes of a child process. The child's ends stay open here too, so that
/// writing never raises SIGPIPE. Completion is detected by the child's exit, because a daemon that
/// it starts may keep the pipes open forever.
private struct SubprocessPipes: ~Copyable {
  private let inputReader: FileDescriptor
  private var inputWriter: FileDescriptor?
  private var unwritten: Bytes
  var output: OutputCollector
  var errors: OutputCollector

  init(input: Bytes) throws(Errno) {
    let pipe = try Pipe()
    try pipe.writer.setNonblocking()
    let reader = try pipe.reader.duplicate()
    let output = try OutputCollector()
    let errors = try OutputCollector()
    inputReader = reader
    inputWriter = pipe.takeWriter()
    unwritten = input
    self.output = output
    self.errors = errors
  }

  var childDescriptors: [Int32?] {
    [inputReader.rawValue, output.pipe.writer.rawValue, errors.pipe.writer.rawValue]
  }

  /// Returns false if the deadline expires first.
  mutating func transferData(untilExitOf child: Process, deadline: Instant) throws(Errno) -> Bool {
    let (streamTag, exitTag): (UInt64, UInt64) = (0, 1)
    let process = try ProcessDescriptor(pid: child.pid)
    defer { extendLifetime(process) }
    var epoll = try Epoll()
    try epoll.add(process.rawValue, .readable, data: exitTag)
    try epoll.add(output.pipe.reader.rawValue, .readable, data: streamTag)
    try epoll.add(errors.pipe.reader.rawValue, .readable, data: streamTag)
    if let number = inputWriter?.rawValue { try epoll.add(number, .writable, data: streamTag) }
    while case let remaining = (deadline - Machine.now()).milliseconds, remaining > 0 {
      var events: [(data: UInt64, readiness: Epoll.Readiness)] = []
      try epoll.wait(milliseconds: Int32(clamping: remaining), into: &events)
      try writeInput()
      try output.drain()
      try errors.drain()
      if events.contains(where: { $0.data == exitTag }) { return true }
    }
    return false
  }

  private mutating func writeInput() throws(Errno) {
    guard let writer = inputWriter.take() else { return }
    do {
      unwritten = unwritten.dropFirst(try writer.writeSome(unwritten))
    } catch {
      guard error == .wouldBlock else { throw error }
    }
    if !unwritten.isEmpty { inputWriter = consume writer }
  }
}

private struct OutputCollector: ~Copyable {
  let pipe: Pipe
  var buffer = ByteBuffer()

  init() throws(Errno) {
    let pipe = try Pipe()
    try pipe.reader.setNonblocking()
    self.pipe = pipe
  }

  /// A single read empties the pipe, whose capacity is less than the requested size.
  mutating func drain() throws(Errno) {
    do {
      let part = try pipe.reader.read(SubprocessResult.outputBytesMax)
      buffer.write(part.prefix(min(part.count, SubprocessResult.outputBytesMax - buffer.count)))
    } catch {
      guard error == .wouldBlock else { throw error }
    }
  }
}
