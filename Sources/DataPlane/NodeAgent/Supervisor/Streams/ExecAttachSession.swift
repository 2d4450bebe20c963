import Base
import EventLoop
import Linux
import NodeAgentCore

/// The process that a session is connected to: a container's main process, or an exec command.
protocol ExecAttachTarget: AnyObject {
  var input: ContainerInput? { get }
  /// False for a terminal that can only be viewed and resized.
  var acceptsInput: Bool { get }
  func inputEnded(of session: ExecAttachSession)
  func congestionChanged(of session: ExecAttachSession)
  /// The last call for a session, regardless of how it ends.
  func sessionEnded(_ session: ExecAttachSession)
}

/// One client of a pod's `streams` socket; see `SupervisorFrame`.
///
///     opening --open--> waiting --startStreaming--> streaming --finish--> finished --> closed
final class ExecAttachSession: TCPConnectionDelegate {
  private(set) var request: StreamRequest?
  /// The process that this session is connected to. The code that serves the request sets it.
  var target: (any ExecAttachTarget)?
  private let port: SupervisorStreamListener
  private var connection: TCPConnection?
  private var reader = SupervisorFrameReader()
  private var stage = Stage.opening
  /// The frames that arrived with the request. No more are read until the target is ready.
  private var pendingFrames: [SupervisorFrame] = []

  private enum Stage { case opening, waiting, streaming, finished }

  init(_ socket: consuming Socket, port: SupervisorStreamListener) throws(Errno) {
    self.port = port
    connection = try TCPConnection(local: socket, loop: port.context.loop, delegate: self)
  }

  // MARK: - For the target

  var isCongested: Bool { connection?.isCongested ?? false }
  var unsentCount: Int { connection?.unsentCount ?? 0 }

  /// The terminal size, if the client sent it together with its request.
  var initialSize: (columns: UInt16, rows: UInt16)? {
    for case .resize(let columns, let rows) in pendingFrames { return (columns, rows) }
    return nil
  }

  func startStreaming() {
    guard stage == .waiting else { return }
    stage = .streaming
    resumeInput()
    for frame in pendingFrames { handle(frame) }
    pendingFrames = []
    if connection == nil { detachFromTarget() }
  }

  func resumeInput() {
    connection?.resumeReading()
  }

  func send(_ bytes: Bytes, from stream: CRILogEncoder.Stream) {
    guard let request, stage != .finished, !bytes.isEmpty else { return }
    switch stream {
    case .output: if request.hasOutput { connection?.write(SupervisorFrame.output(bytes).encoded) }
    case .errors: if request.hasErrors { connection?.write(SupervisorFrame.errors(bytes).encoded) }
    }
  }

  /// Sends the last frame. The client's frames are then dropped until it closes the connection.
  func sendFinalFrame(_ last: SupervisorFrame) {
    guard stage != .finished else { return }
    connection?.write(last.encoded)
    detachFromTarget()
    resumeInput()
  }

  private func detachFromTarget() {
    stage = .finished
    let last = target.take()
    last?.sessionEnded(self)
  }

  // MARK: - From the client

  func received(_ bytes: Bytes, on connection: TCPConnection) {
    guard stage != .finished else { return }
    let wasOpening = stage == .opening
    do throws(SupervisorFrameReader.Failure) {
      for frame in try reader.readFrames(bytes) { handle(frame) }
    } catch {
      return sendFinalFrame(
        .failed("the pod supervisor received an invalid exec or attach message: \(error)"))
    }
    guard wasOpening, stage == .waiting, let request else { return }
    connection.pauseReading()
    port.serveExecOrAttach(request, self)
  }

  private func handle(_ frame: SupervisorFrame) {
    switch (stage, frame) {
    case (.opening, .open(let received)): (request, stage) = (received, .waiting)
    case (.waiting, _): pendingFrames.append(frame)
    case (.streaming, .input(let bytes)):
      guard let input = inputTarget?.input else { return }
      input.write(bytes)
      if input.isFull { connection?.pauseReading() }
    case (.streaming, .inputEnd): inputTarget?.inputEnded(of: self)
    case (.streaming, .kill): (target as? ExecProcess)?.kill()
    case (.streaming, .resize(let columns, let rows)):
      port.context.tryOrLog("resize a terminal") {
        try target?.input?.resize(columns: columns, rows: rows)
      }
    case (.opening, _), (.streaming, _):
      sendFinalFrame(.failed("the pod supervisor received an unexpected exec or attach message"))
    case (.finished, _): break
    }
  }

  /// The target, if the client sends input and the target accepts it.
  private var inputTarget: (any ExecAttachTarget)? {
    request?.hasInput == true && target?.acceptsInput == true ? target : nil
  }

  func congestionChanged(_ connection: TCPConnection) {
    target?.congestionChanged(of: self)
  }

  func peerClosed(_ connection: TCPConnection) {
    connection.abort()
  }

  func closed(_ connection: TCPConnection, because reason: TCPCloseReason) {
    self.connection = nil
    // Stay attached to a command that is still starting, so it gets the input already received.
    if stage != .waiting { detachFromTarget() }
    port.sessionClosed()
  }
}
