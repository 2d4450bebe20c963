public import Base
public import HTTP

//                                      ┌─ CommandStreamHandler ◀─▶ a link to the supervisor
// client ◀─ bytes ─▶ ClientStreamCodec ◀┤
//                                      └─ PortForwardStreamHandler ◀─▶ a link per TCP connection

/// The state machine of one `exec`, `attach` or `port-forward`, from the request headers until the
/// connection closes.
///
/// It has no queue: the I/O layer applies backpressure by not reading from one side.
public struct StreamSession: Sendable {
  /// The headers of the 101 response.
  public let responseHeaders: HeaderFields
  /// Whether all data has been sent. The client must then close first. Otherwise a slow reader's
  /// ping would trigger a TCP reset, which discards the output that is still in transit.
  public private(set) var isFinished = false
  private var codec: ClientStreamCodec
  private var handler: any SessionStreamHandler
  private var isClosed = false

  public enum Event: Hashable, Sendable {
    /// The 101 response has been sent.
    case switched
    case received(Bytes)
    case link(PodConnectionID, PodConnectionEvent)
    /// The server ends the session early.
    case interrupted(reason: String)
  }

  public enum Effect: Hashable, Sendable {
    /// One complete message or frame for the client.
    case send(Bytes)
    case link(PodConnectionID, PodConnectionCommand)
    /// Closes the connections to the client and into the pod. It is the last effect.
    case close(CloseReason)
  }

  public enum CloseReason: Hashable, Sendable, CustomStringConvertible {
    case clientDisconnected
    case interrupted
    case badWebSocket(WebSocketError)
    case badSPDY(SPDYError)
    case badStreamNumber
    case badBase64

    public var description: String {
      switch self {
      case .clientDisconnected: "the client disconnected"
      case .interrupted: "the session was interrupted"
      case .badWebSocket(let error): "WebSocket error: \(error)"
      case .badSPDY(let error): "SPDY error: \(error)"
      case .badStreamNumber: "invalid stream number"
      case .badBase64: "invalid base64 data"
      }
    }
  }

  /// Negotiates the protocol from the request headers. `sha1` is for the WebSocket handshake.
  public init(
    _ purpose: StreamOperation, fields: HeaderFields, sha1: (Bytes) -> Bytes
  ) throws(AgentHTTPError) {
    let (streamProtocol, responseHeaders) = try ChannelProtocol.negotiate(
      fields, for: purpose, sha1: sha1)
    self.responseHeaders = responseHeaders
    codec = ClientStreamCodec(streamProtocol)
    switch purpose {
    case .command(let request): handler = CommandStreamHandler(request, streamProtocol)
    case .portForward where streamProtocol.transport.opensStreams:
      handler = PortForwardStreamHandler(fixedPorts: [])
    case .portForward(let ports):
      guard !ports.isEmpty else {
        throw AgentHTTPError(.badRequest, "query parameter \"ports\" is required")
      }
      handler = PortForwardStreamHandler(fixedPorts: ports)
    }
  }

  public mutating func step(_ event: Event, into effects: inout [Effect]) {
    guard !isClosed else { return }
    var actions: [StreamAction] = []
    var closeReason: CloseReason?
    switch event {
    case .switched: handler.start(into: &actions)
    case .received(let bytes):
      let result = codec.read(bytes)
      closeReason = result.closeReason
      effects += result.replies.map(Effect.send)
      for streamEvent in result.events { handler.handle(streamEvent, into: &actions) }
    case .link(let link, let streamEvent): handler.handle(streamEvent, on: link, into: &actions)
    case .interrupted(let reason):
      handler.terminateSession(because: reason, into: &actions)
      closeReason = .interrupted
    }
    for action in actions {
      switch action {
      case .client(let command):
        if case .finish = command { isFinished = true }
        effects += codec.encodeCommand(command).map(Effect.send)
      case .link(let link, let command): effects.append(.link(link, command))
      }
    }
    if let closeReason {
      isClosed = true
      effects.append(.close(closeReason))
    }
  }
}
