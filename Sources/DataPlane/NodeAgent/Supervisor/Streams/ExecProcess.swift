import Base
import Linux
import NodeAgentCore
import Objects

/// A command that one client runs in a container. Its output is read only as fast as the client
/// reads it, and it keeps running when the client disconnects.
final class ExecProcess: ExecAttachTarget {
  private(set) var input: ContainerInput?
  let acceptsInput = true
  private let context: SupervisorContext
  /// Nil after the client has disconnected.
  private var session: ExecAttachSession?
  /// Nil before the process is created and after it exits.
  private var pid: Int32?
  private var outputs: [ContainerOutput] = []

  init(for session: ExecAttachSession, _ context: SupervisorContext) {
    self.session = session
    self.context = context
  }

  func start(_ request: StreamRequest, by driver: any ContainerDriver) throws(HostOperationError) {
    let size = session?.initialSize ?? (0, 0)
    // The indexes are the standard descriptor numbers. The supervisor keeps each pipe's other end.
    let requested =
      request.isTerminal ? [] : [request.hasInput, request.hasOutput, request.hasErrors]
    let pipes = try mapErrnoToHostFailure(to: "create the command's standard streams") {
      () throws(Errno) in
      try requested.map { isRequested throws(Errno) in
        isRequested ? try SharedDescriptor.makePipe() : nil
      }
    }
    let childEnds = pipes.enumerated().map { $0 == 0 ? $1?.reader : $1?.writer }
    let supervisorEnds = pipes.enumerated().map { $0 == 0 ? $1?.writer : $1?.reader }
    let stdio: StandardIO =
      request.isTerminal ? .terminal(columns: size.0, rows: size.1) : .descriptors(childEnds)
    try driver.execCommand(request.command, stdio) { [self] outcome in
      switch outcome {
      case .success(let launch):
        processStarted(launch.pid, launch.terminal.map { [$0, $0, nil] } ?? supervisorEnds)
        if DockerCompatibility.ExecOptions(request.command).isDetached {
          session?.sendFinalFrame(.exited(code: 0))
        }
      case .failure(let failure): session?.sendFinalFrame(.failed(failure.message))
      }
    }
  }

  private func processStarted(_ pid: Int32, _ ends: [SharedDescriptor?]) {
    do throws(Errno) {
      if let writer = ends[0] { input = try ContainerInput(writer, loop: context.loop) }
      input?.onWritable = { [weak self] in self?.session?.resumeInput() }
      for case (let reader?, let stream) in zip(ends.dropFirst(), CRILogEncoder.Stream.allCases) {
        outputs.append(
          try ContainerOutput(reader.file.duplicate(), loop: context.loop) { [weak self] bytes, _ in
            self?.session?.send(bytes, from: stream)
          })
      }
    } catch {
      session?.sendFinalFrame(.failed("cannot read the command's output: \(error)"))
    }
    self.pid = pid
    context.children.watch(pid) { [self] exit in
      self.pid = nil
      // Do not wait for EOF, because background processes may keep the streams open forever.
      for output in outputs { output.drainAndDiscardRest() }
      session?.sendFinalFrame(.exited(code: exit.shellCode))
    }
    if let session { session.startStreaming() } else { hangUp() }
  }

  func kill() {
    guard let pid else { return }
    context.tryOrLog("kill a command") { try Process.signalGroup(pid, .kill) }
  }

  func inputEnded(of session: ExecAttachSession) {
    input?.sendEOF()
  }

  func congestionChanged(of session: ExecAttachSession) {
    do throws(Errno) {
      for output in outputs {
        if session.isCongested { output.pause() } else { try output.resume() }
      }
    } catch {
      session.sendFinalFrame(.failed("cannot read the command's output: \(error)"))
    }
  }

  func sessionEnded(_ session: ExecAttachSession) {
    self.session = nil
    hangUp()
  }

  /// Closing a terminal sends SIGHUP, which lets a shell end its jobs except those under `nohup`.
  /// Without a terminal, the command gets the remaining input, and its output is discarded.
  private func hangUp() {
    if input?.isTerminal == true {
      input?.close()
      for output in outputs { output.close() }
    } else {
      input?.sendEOF()
      for output in outputs { output.discardFurtherOutput() }
    }
    outputs = []
  }
}
