import Base
import HTTP

// openingStreams ──all streams are open──▶ running ──the supervisor reports the exit──▶ finished

/// Connects the streams of an `exec` or `attach` to a session with the pod's supervisor.
struct CommandStreamHandler: SessionStreamHandler {
  private let request: StreamRequest
  private let streamProtocol: ChannelProtocol
  private var state = State.openingStreams(pending: [])
  /// The streams that are open, in the order in which they were opened.
  private var streams: [(role: StreamRole, number: UInt32)] = []
  private var frames = SupervisorFrameReader()
  private var sizes = TerminalSizeReader()
  private var hasInputEnded = false

  /// The raw values are SPDY's stream types, in the order of the WebSocket channels.
  private enum StreamRole: String, CaseIterable {
    case stdin, stdout, stderr
    case outcome = "error"
    case resize
  }

  private enum State {
    /// `pending` buffers the frames for the supervisor until all streams are open.
    case openingStreams(pending: [UInt8])
    case running
    case finished
  }

  private static let link = PodConnectionID(0)
  private static let inputFrameBytes = 64 << 10
  private static let pendingBytesMax = 64 << 10

  init(_ request: StreamRequest, _ streamProtocol: ChannelProtocol) {
    self.request = request
    self.streamProtocol = streamProtocol
  }

  mutating func start(into actions: inout [StreamAction]) {
    guard !streamProtocol.transport.opensStreams else { return }
    streams = zip(StreamRole.allCases, 0...).filter { isRequested($0.0) }
    // Clients treat an empty message on the first channel that they read as the start signal.
    send(Bytes(), as: [.stdout, .stderr].first(where: isRequested) ?? .outcome, &actions)
    startIfAllStreamsOpen(&actions)
  }

  private func isRequested(_ role: StreamRole) -> Bool {
    switch role {
    case .stdin: request.hasInput
    case .stdout: request.hasOutput
    case .stderr: request.hasErrors
    case .outcome: true
    case .resize:
      request.isTerminal && (streamProtocol.version >= 3 || !streamProtocol.transport.opensStreams)
    }
  }

  private mutating func startIfAllStreamsOpen(_ actions: inout [StreamAction]) {
    guard case .openingStreams(let pending) = state,
      streams.count == StreamRole.allCases.count(where: isRequested)
    else { return }
    state = .running
    actions.append(.link(Self.link, .connect(.supervisor)))
    actions.append(
      .link(Self.link, .send(Bytes(SupervisorFrame.open(request).encoded.array + pending))))
  }

  // MARK: - From the client

  mutating func handle(_ event: ClientStreamEvent, into actions: inout [StreamAction]) {
    switch event {
    case .opened(let stream, let fields):
      guard case .openingStreams = state,
        let role = StreamRole(rawValue: fields["streamtype"]?.text ?? ""),
        isRequested(role), streamNumber(of: role) == nil
      else { return actions.append(.client(.reject(stream))) }
      streams.append((role, stream))
      actions.append(.client(.accept(stream)))
      startIfAllStreamsOpen(&actions)
    case .data(streamNumber(of: .stdin), let bytes) where !hasInputEnded:
      for start in stride(from: 0, to: bytes.count, by: Self.inputFrameBytes) {
        sendToSupervisor(.input(bytes.dropFirst(start).prefix(Self.inputFrameBytes)), &actions)
      }
    case .data(streamNumber(of: .resize), let bytes):
      guard let size = sizes.parseLatestSize(with: bytes) else { return }
      sendToSupervisor(.resize(columns: size.columns, rows: size.rows), &actions)
    case .ended(streamNumber(of: .stdin)), .reset(streamNumber(of: .stdin)):
      if !hasInputEnded { sendToSupervisor(.inputEnd, &actions) }
      hasInputEnded = true
    case .data, .ended, .reset: break
    }
  }

  private mutating func sendToSupervisor(_ frame: SupervisorFrame, _ actions: inout [StreamAction])
  {
    switch state {
    case .openingStreams(let pending) where pending.count > Self.pendingBytesMax:
      finishCommand(
        failedOutcome(
          "the client sent too much input before it opened all of the session's streams"), &actions)
    case .openingStreams(let pending):
      state = .openingStreams(pending: pending + frame.encoded.array)
    case .running: actions.append(.link(Self.link, .send(frame.encoded)))
    case .finished: break
    }
  }

  // MARK: - From the supervisor

  mutating func handle(
    _ event: PodConnectionEvent, on link: PodConnectionID, into actions: inout [StreamAction]
  ) {
    switch event {
    case .received(let bytes):
      do { for frame in try frames.readFrames(bytes) { handle(frame, &actions) } } catch {
        finishCommand(failedOutcome("invalid response from the pod supervisor: \(error)"), &actions)
      }
    case .unreachable(let reason):
      finishCommand(failedOutcome("cannot connect to the pod supervisor: \(reason)"), &actions)
    case .ended, .closed: finishCommand(failedOutcome("the pod supervisor has exited"), &actions)
    }
  }

  private mutating func handle(_ frame: SupervisorFrame, _ actions: inout [StreamAction]) {
    guard case .running = state else { return }
    switch frame {
    case .output(let bytes): send(bytes, as: .stdout, &actions)
    case .errors(let bytes): send(bytes, as: .stderr, &actions)
    // Report 0 after an attach. kubectl reads the exit code from the pod, and would treat a nonzero
    // code here as a failed attach.
    case .exited(let code):
      finishCommand(.exited(code: request.command.isEmpty ? 0 : code), &actions)
    case .failed(let reason): finishCommand(failedOutcome(reason), &actions)
    case .open, .input, .inputEnd, .resize, .kill: break
    }
  }

  /// Reports a failure, because over SPDY kubectl treats a connection that closes without a status
  /// as a success.
  mutating func terminateSession(because reason: String, into actions: inout [StreamAction]) {
    finishCommand(failedOutcome(reason), &actions)
  }

  private func failedOutcome(_ reason: String) -> CommandOutcome {
    let operation = request.command.isEmpty ? "attaching to" : "executing command in"
    return .failed("error \(operation) container: \(reason)")
  }

  private mutating func finishCommand(_ outcome: CommandOutcome, _ actions: inout [StreamAction]) {
    switch state {
    case .openingStreams: break
    case .running: actions.append(.link(Self.link, .disconnect))
    case .finished: return
    }
    state = .finished
    if let encoded = outcome.encoded(version: streamProtocol.version) {
      send(encoded, as: .outcome, &actions)
    }
    actions += streams.map { .client(.end($0.number)) } + [.client(.finish)]
  }

  private func send(_ bytes: Bytes, as role: StreamRole, _ actions: inout [StreamAction]) {
    if let stream = streamNumber(of: role) { actions.append(.client(.send(stream, bytes))) }
  }

  private func streamNumber(of role: StreamRole) -> UInt32? {
    streams.first { $0.role == role }?.number
  }
}
