import Base
import HTTP

// openingStreams ──all streams are open──▶ running ──the supervisor reports the exit──▶ finished

/// Connects the streams of an `exec` or `attach` to a session with the pod's supervisor.
struct CommandStreamHandler: SessionStreamHandler {
  private let request: StreamRequest
  private let streamProtocol: ChannelProtocol
  private var state = State.openingStreams(pending: [])
  /// The streams that are open, in the order in which they were opened.
  private var streams: [(role: Role, number: UInt32)] = []
  private var frames = SupervisorFrameReader()
  private var sizes = TerminalSizeReader()
  private var hasInputEnded = false

  /// The raw values are SPDY's stream types, in the order of the WebSocket channels.
  private enum Role: String, CaseIterable {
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

  private static let link = LinkID(0)
  private static let inputFrameBytes = 64 << 10
  private static let pendingBytesMax = 64 << 10

  init(_ request: StreamRequest, _ streamProtocol: ChannelProtocol) {
    self.request = request
    self.streamProtocol = streamProtocol
  }

  mutating func start(into actions: inout [StreamAction]) {
    guard !streamProtocol.transport.opensStreams else { return }
    streams = zip(Role.allCases, 0...).filter { isRequested($0.0) }
    // Clients treat an empty message on the first channel that they read as the start signal.
    send(Bytes(), as: [.stdout, .stderr].first(where: isRequested) ?? .outcome, &actions)
    startIfAllOpen(&actions)
  }

  private func isRequested(_ role: Role) -> Bool {
    switch role {
    case .stdin: request.hasInput
    case .stdout: request.hasOutput
    case .stderr: request.hasErrors
    case .outcome: true
    case .resize:
      request.isTerminal && (streamProtocol.version >= 3 || !streamProtocol.transport.opensStreams)
    }
  }

  private mutating func startIfAllOpen(_ actions: inout [StreamAction]) {
    guard case .openingStreams(let pending) = state,
      streams.count == Role.allCases.count(where: isRequested)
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
        let role = Role(rawValue: fields["streamtype"]?.text ?? ""),
        isRequested(role), number(of: role) == nil
      else { return actions.append(.client(.reject(stream))) }
      streams.append((role, stream))
      actions.append(.client(.accept(stream)))
      startIfAllOpen(&actions)
    case .data(number(of: .stdin), let bytes) where !hasInputEnded:
      for start in stride(from: 0, to: bytes.count, by: Self.inputFrameBytes) {
        sendToSupervisor(.input(bytes.dropFirst(start).prefix(Self.inputFrameBytes)), &actions)
      }
    case .data(number(of: .resize), let bytes):
      guard let size = sizes.latest(with: bytes) else { return }
      sendToSupervisor(.resize(columns: size.columns, rows: size.rows), &actions)
    case .ended(number(of: .stdin)), .reset(number(of: .stdin)):
      if !hasInputEnded { sendToSupervisor(.inputEnd, &actions) }
      hasInputEnded = true
    case .data, .ended, .reset: break
    }
  }

  private mutating func sendToSupervisor(_ frame: SupervisorFrame, _ actions: inout [StreamAction])
  {
    switch state {
    case .openingStreams(let pending) where pending.count > Self.pendingBytesMax:
      finish(
        failure("the client sent too much input before it opened all of the session's streams"),
        &actions)
    case .openingStreams(let pending):
      state = .openingStreams(pending: pending + frame.encoded.array)
    case .running: actions.append(.link(Self.link, .send(frame.encoded)))
    case .finished: break
    }
  }

  // MARK: - From the supervisor

  mutating func handle(_ event: LinkEvent, on link: LinkID, into actions: inout [StreamAction]) {
    switch event {
    case .received(let bytes):
      do {
        for frame in try frames.read(bytes) { handle(frame, &actions) }
      } catch {
        finish(failure("invalid response from the pod supervisor: \(error)"), &actions)
      }
    case .unreachable(let reason):
      finish(failure("cannot connect to the pod supervisor: \(reason)"), &actions)
    case .ended, .closed: finish(failure("the pod supervisor has exited"), &actions)
    }
  }

  private mutating func handle(_ frame: SupervisorFrame, _ actions: inout [StreamAction]) {
    guard case .running = state else { return }
    switch frame {
    case .output(let bytes): send(bytes, as: .stdout, &actions)
    case .errors(let bytes): send(bytes, as: .stderr, &actions)
    // After an attach, kubectl reads the exit code from the pod. Here it would indicate a failed
    // attach.
    case .exited(let code): finish(.exited(code: request.command.isEmpty ? 0 : code), &actions)
    case .failed(let reason): finish(failure(reason), &actions)
    case .open, .input, .inputEnd, .resize, .kill: break
    }
  }

  /// Reports a failure, because over SPDY kubectl treats a connection that closes without a status
  /// as a success.
  mutating func interrupt(because reason: String, into actions: inout [StreamAction]) {
    finish(failure(reason), &actions)
  }

  private func failure(_ reason: String) -> CommandOutcome {
    let operation = request.command.isEmpty ? "attaching to" : "executing command in"
    return .failed("error \(operation) container: \(reason)")
  }

  private mutating func finish(_ outcome: CommandOutcome, _ actions: inout [StreamAction]) {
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

  private func send(_ bytes: Bytes, as role: Role, _ actions: inout [StreamAction]) {
    if let stream = number(of: role) { actions.append(.client(.send(stream, bytes))) }
  }

  private func number(of role: Role) -> UInt32? { streams.first { $0.role == role }?.number }
}
