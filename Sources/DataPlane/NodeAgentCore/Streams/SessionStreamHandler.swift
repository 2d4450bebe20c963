import Base
import HTTP

/// Handles the streams of a session, independently of the protocol that transports them.
protocol SessionStreamHandler: Sendable {
  mutating func start(into actions: inout [StreamAction])
  mutating func handle(_ event: ClientStreamEvent, into actions: inout [StreamAction])
  mutating func handle(
    _ event: PodConnectionEvent, on link: PodConnectionID, into actions: inout [StreamAction])
  /// Sends the final messages before the server closes the connection.
  mutating func terminateSession(because reason: String, into actions: inout [StreamAction])
}

/// An event on one of the client's streams.
enum ClientStreamEvent {
  /// The client has opened a stream. The handler responds with `accept` or `reject`.
  case opened(UInt32, HeaderFields)
  case data(UInt32, Bytes)
  /// The client has half-closed the stream: it sends no more, but still reads.
  case ended(UInt32)
  /// The client neither sends nor reads any more on the stream.
  case reset(UInt32)
}

/// A command for one or all of the client's streams.
enum ClientStreamCommand {
  case accept(UInt32)
  case reject(UInt32)
  case send(UInt32, Bytes)
  case end(UInt32)
  /// The session is finished, and the client is expected to disconnect.
  case finish
}

/// An action that a stream handler requests.
enum StreamAction {
  case client(ClientStreamCommand)
  case link(PodConnectionID, PodConnectionCommand)
}
