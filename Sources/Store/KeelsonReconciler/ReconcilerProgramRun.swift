import Base
import EventLoop
import KeelsonReconcilerCore
import Linux

/// One execution of the user's program. It is complete when the process has exited and its standard
/// output is closed, as in a shell's command substitution.
///
/// The process is reaped only then, so its process group ID cannot be reused while it is signalled.
final class ReconcilerProgramRun {
  private let loop: EventLoop
  private let process: Process
  private let gracePeriod: Duration
  private let sessions: ChildProcessSessions
  private var context: ProgramRunEnvironment?
  private let errors: StandardErrorForwarder
  /// The reader of the standard error. It stays open for background processes of the program.
  private var errorReader: ReadSource?
  private var completion: ((PrefixReconciler.RunResult) -> Void)?
  private var watcher: ProcessWatcher?
  private var writer: StandardInputWriter?
  /// The reader of the standard output, or nil once that is closed.
  private var reader: ReadSource?
  private var output = ByteBuffer()
  private var hasExited = false
  /// The reason why the run fails regardless of its exit code.
  private var failure: String?
  private var killTimer: LoopTimer?

  /// Starts the program. For a deleted key, its output is discarded.
  init(
    _ specification: ProcessSpecification, _ run: PrefixReconciler.Run, gracePeriod: Duration,
    sessions: ChildProcessSessions, loop: EventLoop,
    _ completion: @escaping (PrefixReconciler.RunResult) -> Void
  ) throws(Errno) {
    (self.loop, self.gracePeriod, self.sessions) = (loop, gracePeriod, sessions)
    self.completion = completion
    errors = StandardErrorForwarder(key: run.key)
    let (input, context) = (run.value, try ProgramRunEnvironment(run))
    self.context = context
    let standardInput = try Pipe()
    let standardOutput = try Pipe()
    let standardError = try Pipe()
    var specification = specification
    specification.environment? += context.environment
    specification.descriptors = [
      standardInput.reader.rawValue, standardOutput.writer.rawValue, standardError.writer.rawValue,
    ]
    process = try Process.spawn(specification)
    do throws(Errno) {
      try sessions.add(process.pid)
      errorReader = try ReadSource(standardError.takeReader(), loop: loop) { [errors] in
        errors.receive((try? $0.get()) ?? Bytes())
      }
      watcher = try ProcessWatcher(pid: process.pid, loop: loop) {
        self.hasExited = true
        self.completeIfDone()
      }
      reader = try ReadSource(standardOutput.takeReader(), loop: loop) {
        self.handlePipeRead($0, capturesOutput: input != nil)
      }
      writer = try StandardInputWriter(standardInput.takeWriter(), input ?? Bytes(), loop: loop)
    } catch {
      ChildProcessSessions.killSession(process.pid)
      _ = closeAndReap()
      throw error
    }
  }

  /// Sends SIGTERM to the process group, and SIGKILL to the session after the grace period.
  func cancel() { abort("cancelled") }

  private func abort(_ reason: String) {
    guard completion != nil, failure == nil else { return }
    failure = reason
    // This fails only if no process of the group is left.
    try? Process.signalGroup(process.pid, .terminate)
    killTimer = loop.schedule(after: gracePeriod) { [self] in
      ChildProcessSessions.killSession(process.pid)
      // Stop reading, because a process that has left the session may keep the pipe open.
      reader.take()?.cancel()
      completeIfDone()
    }
  }

  private func handlePipeRead(_ result: Result<Bytes, Errno>, capturesOutput: Bool) {
    switch result {
    case .success(let bytes) where !bytes.isEmpty:
      guard capturesOutput, failure == nil else { return }
      output.write(bytes)
      if output.count > PrefixReconciler.outputBytesMax {
        abort("the output exceeds \(PrefixReconciler.outputBytesMax) bytes")
      }
    case .success:
      reader = nil
      completeIfDone()
    case .failure(let error): abort("cannot read the program's output: \(error)")
    }
  }

  private func completeIfDone() {
    guard hasExited, reader == nil, let completion = completion.take(), let context = context.take()
    else { return }
    if failure != nil { ChildProcessSessions.killSession(process.pid) }
    let exit = closeAndReap()
    if let failure { return completion(.failed(reason: failure)) }
    if exit != .exited(code: 0) { errorReader?.readAvailable() }
    let cause = errors.summary.map { ": " + $0 } ?? ""
    switch exit {
    case .exited(code: 0): completion(context.successResult(output: output.take()))
    case .exited(let code): completion(.failed(reason: "exit status \(code)" + cause))
    case .killed(let signal): completion(.failed(reason: "killed by signal \(signal.number)"))
    case nil: completion(.failed(reason: "the exit status is unknown: SIGCHLD is ignored"))
    }
  }

  /// Closes all descriptors and reaps the process.
  private func closeAndReap() -> ProcessExit? {
    if let killTimer { loop.cancel(killTimer) }
    watcher.take()?.cancel()
    reader.take()?.cancel()
    writer.take()?.close()
    sessions.remove(process.pid)
    return try? process.wait()
  }
}

/// Writes bytes to a pipe without blocking, and then closes it.
private final class StandardInputWriter: EventSource {
  private let loop: EventLoop
  private var pipe: FileDescriptor?
  private var remaining: Bytes

  init(_ pipe: consuming FileDescriptor, _ bytes: Bytes, loop: EventLoop) throws(Errno) {
    try pipe.setNonblocking()
    let number = pipe.rawValue
    self.loop = loop
    self.pipe = consume pipe
    remaining = bytes
    try loop.register(number, .writable, self)
  }

  func handleReadiness(_ readiness: Epoll.Readiness) {
    do {
      remaining = remaining.dropFirst(try pipe?.writeSome(remaining) ?? remaining.count)
      if remaining.isEmpty { close() }
    } catch {
      // A program may exit or close its input without reading it.
      if error != .wouldBlock { close() }
    }
  }

  func close() {
    guard let pipe = pipe.take() else { return }
    loop.deregister(pipe.rawValue)
  }
}
