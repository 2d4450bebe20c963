import Base
import EventLoop
import JSON
import Linux
import NodeAgent
import NodeAgentCore
import ReconcilerKit

/// Runs the external programs that reconcilers request, on threads that are started on demand.
struct ExternalProgramRunner {
  private let loop: EventLoop
  private let workers: WorkerPool

  private static let concurrentMax = 16
  private static let reasonLengthMax = 300

  init(loop: EventLoop) throws(Errno) {
    self.loop = loop
    workers = try WorkerPool(threads: Self.concurrentMax)
  }

  func run(
    _ call: ExternalProgramCall, then finish: @escaping (ExternalProgramCall.Outcome) -> Void
  ) {
    // The deadline includes the time spent waiting for a thread, because the next leader assumes
    // that the call has ended by the deadline.
    let deadline = Machine.now() + call.timeout
    loop.runInBackground(
      to: workers, { Self.runProgram(of: call, by: deadline) }, completion: finish)
  }

  private static func runProgram(of call: ExternalProgramCall, by deadline: Instant)
    -> ExternalProgramCall.Outcome
  {
    let timeoutMessage = "\(call.program) timed out after \(call.timeout.milliseconds / 1000)s"
    guard Machine.now() < deadline else { return .failed(reason: timeoutMessage) }
    do {
      let run = try SubprocessResult(
        ProcessSpecification(call.program, call.arguments),
        input: Bytes(call.input.text() + "\n"),
        timeout: deadline - Machine.now() + .milliseconds(1))
      if run.hasSucceeded { return .done(output: run.output) }
      let lastLine = run.errors.text.split(byte: "\n").last?.prefix(reasonLengthMax)
      return .failed(reason: lastLine.map(String.init) ?? "exit code \(run.exit.shellCode)")
    } catch {
      return .failed(reason: Machine.now() < deadline ? error.message : timeoutMessage)
    }
  }
}
