public import Base
public import HTTP

//                                     ┌─ CommandConversation ◀─▶ a link to the supervisor
// client ◀─ bytes ─▶ ClientWire ◀─────┤
//                                     └─ ForwardConversation ◀─▶ a link for each TCP connection

/// One `exec`, `attach` or `port-forward`, from the request's fields to the connection's end.
///
/// It queues nothing: the shell slows one side down by not reading from it.
public struct StreamSession: Sendable {
  /// The fields of the answer with status 101.
  public let answer: HeaderFields
  /// Whether all has been said. The client then hangs up first: if this side did, a ping of a slow
  /// reader would draw a TCP reset, which destroys the output that is still on its way.
  public private(set) var isFinished = false
  private var wire: ClientWire
  private var conversation: any Conversation
  private var isClosed = false

  public enum Event: Hashable, Sendable {
    /// The answer has been sent.
    case switched
    case received(Bytes)
    case link(LinkID, LinkEvent)
    /// This side ends the session before its time.
    case interrupted(reason: String)
  }

  public enum Effect: Hashable, Sendable {
    /// One whole message or frame for the client.
    case send(Bytes)
    case link(LinkID, LinkCommand)
    /// Ends the client's connection and all links. It is the last effect.
    case close(Ending)
  }

  public enum Ending: Hashable, Sendable, CustomStringConvertible {
    case clientLeft
    case interrupted
    case badWebSocket(WebSocketError)
    case badSPDY(SPDYError)
    case badStreamNumber
    case badBase64

    public var description: String {
      switch self {
      case .clientLeft: "the client disconnected"
      case .interrupted: "the session was interrupted"
      case .badWebSocket(let error): "WebSocket error: \(error)"
      case .badSPDY(let error): "SPDY error: \(error)"
      case .badStreamNumber: "invalid stream number"
      case .badBase64: "invalid base64 data"
      }
    }
  }

  /// Agrees on a dialect by the request's fields. WebSocket's handshake needs `sha1`.
  public init(
    _ purpose: StreamPurpose, fields: HeaderFields, sha1: (Bytes) -> Bytes
  ) throws(StreamRefusal) {
    let (dialect, answer) = try Dialect.negotiate(fields, for: purpose, sha1: sha1)
    self.answer = answer
    wire = ClientWire(dialect)
    switch purpose {
    case .command(let request): conversation = CommandConversation(request, dialect)
    case .portForward where dialect.carrier.opensStreams:
      conversation = ForwardConversation(fixedPorts: [])
    case .portForward(let ports):
      guard !ports.isEmpty else {
        throw StreamRefusal(.badRequest, "query parameter \"ports\" is required")
      }
      conversation = ForwardConversation(fixedPorts: ports)
    }
  }

  public mutating func step(_ event: Event, into effects: inout [Effect]) {
    guard !isClosed else { return }
    var moves: [Move] = []
    var ending: Ending?
    switch event {
    case .switched: conversation.begin(into: &moves)
    case .received(let bytes):
      let reading = wire.read(bytes)
      ending = reading.ending
      effects += reading.replies.map(Effect.send)
      for heard in reading.events { conversation.hear(heard, into: &moves) }
    case .link(let link, let heard): conversation.hear(heard, on: link, into: &moves)
    case .interrupted(let reason):
      conversation.interrupt(because: reason, into: &moves)
      ending = .interrupted
    }
    for move in moves {
      switch move {
      case .client(let command):
        if case .finish = command { isFinished = true }
        effects += wire.write(command).map(Effect.send)
      case .link(let link, let command): effects.append(.link(link, command))
      }
    }
    if let ending {
      isClosed = true
      effects.append(.close(ending))
    }
  }
}
