import Base
import EventLoop
import Linux
import NodeAgentCore

/// A probe or hook command that runs inside a container.
///
/// A probe is sent to the probe runner first. A hook, or a probe that the runner cannot start, is
/// sent to the pod's supervisor. That is retried until the timeout, because the supervisor may be
/// restarting.
final class ContainerExecCommand: TCPConnectionDelegate {
  private let arguments: [String]
  private let call: ProbeOrHookCall
  private let directory: PodDirectory
  private let loop: EventLoop
  private var result: CommandOutputCollector
  private var frames = SupervisorFrameReader()
  private var connection: TCPConnection?
  private var usesRunner = true
  private var timer: LoopTimer?
  private var completion: ((ProbeOrHookResult) -> Void)?

  private static let retryDelay = Duration.milliseconds(100)

  init(_ arguments: [String], _ call: ProbeOrHookCall, directory: PodDirectory, loop: EventLoop) {
    self.arguments = arguments
    self.call = call
    self.directory = directory
    self.loop = loop
    result = CommandOutputCollector(of: arguments)
  }

  /// `completion` is called once, asynchronously.
  func start(runner: ProbeRunnerClient, completion: @escaping (ProbeOrHookResult) -> Void) {
    self.completion = completion
    timer = loop.schedule(after: call.timeout) { [self] in
      timer = nil
      connection?.send(SupervisorFrame.kill.encoded)
      completeWithResult(result.timeoutResult(after: call.timeout))
    }
    // Hooks run through the supervisor, because the probe runner exits with the agent, and that
    // must not kill a hook or its background processes.
    if call.purpose == .postStart || call.purpose == .preStop { return fallBackToSupervisor() }
    sendRequest(for: ProbeTarget(call).text, runner.connect)
  }

  private func sendRequest(for container: String, _ connect: () throws(Errno) -> Socket) {
    guard completion != nil else { return }
    frames = SupervisorFrameReader()
    result = CommandOutputCollector(of: arguments)
    do throws(Errno) {
      connection = try TCPConnection(local: connect(), loop: loop, delegate: self)
      let request = StreamRequest(container: container, command: arguments)
      connection?.write(SupervisorFrame.open(request).encoded)
    } catch {
      fallBackToSupervisor()
    }
  }

  private func fallBackToSupervisor() {
    guard completion != nil else { return }
    _ = loop.schedule(after: usesRunner ? .zero : Self.retryDelay) { [self] in
      // The supervisor identifies a container by name, which may already refer to the next attempt.
      guard ProcessRunState(of: call.process, boot: call.process.boot) != .exited else {
        return completeWithResult(.failed("container is not running"))
      }
      sendRequest(for: call.spec.name, directory.connectToStreamsSocket)
    }
    usesRunner = false
  }

  /// The probe runner's child reports a failed exec through its output and exit code 126.
  private func callResult(exitCode: Int32) -> ProbeOrHookResult {
    let outcome = result.exitResult(code: exitCode)
    guard usesRunner, exitCode == 126, case .failed(let text) = outcome,
      let program = arguments.first, text.hasPrefix("cannot execute \(program): ")
    else { return outcome }
    return .errored(text)
  }

  private func completeWithResult(_ outcome: ProbeOrHookResult) {
    guard let completion = completion.take() else { return }
    if let timer { loop.cancel(timer) }
    connection?.abort()
    completion(outcome)
  }

  // MARK: - The connection

  func received(_ bytes: Bytes, on connection: TCPConnection) {
    do throws(SupervisorFrameReader.Failure) {
      for frame in try frames.readFrames(bytes) {
        switch frame {
        case .output(let bytes), .errors(let bytes): result.append(bytes)
        case .exited(let code): completeWithResult(callResult(exitCode: code))
        case .failed(let message):
          usesRunner ? connection.abort() : completeWithResult(.errored(message))
        case .open, .input, .inputEnd, .resize, .kill: break
        }
      }
    } catch {
      completeWithResult(.failed("cannot read the result of the command: \(error)"))
    }
  }

  func closed(_ connection: TCPConnection, because reason: TCPCloseReason) {
    self.connection = nil
    fallBackToSupervisor()
  }

  func peerClosed(_ connection: TCPConnection) { connection.abort() }
}
