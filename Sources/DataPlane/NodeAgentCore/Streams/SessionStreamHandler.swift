import Base
import HTTP

/// The meaning of a session's streams, whichever dialect carries them.
protocol SessionStreamHandler: Sendable {
  mutating func start(into actions: inout [StreamAction])
  mutating func handle(_ event: ClientStreamEvent, into actions: inout [StreamAction])
  mutating func handle(_ event: LinkEvent, on link: LinkID, into actions: inout [StreamAction])
  /// Says the last words before this side hangs up.
  mutating func interrupt(because reason: String, into actions: inout [StreamAction])
}

/// Something that the client did on one of its streams.
enum ClientStreamEvent {
  /// It is answered with `accept` or `reject`.
  case opened(UInt32, HeaderFields)
  case data(UInt32, Bytes)
  /// The client sends no more on the stream, and still reads.
  case ended(UInt32)
  /// The client neither sends nor reads any more on the stream.
  case reset(UInt32)
}

/// Something that the client is told about one of its streams, or about all.
enum ClientStreamCommand {
  case accept(UInt32)
  case reject(UInt32)
  case send(UInt32, Bytes)
  case end(UInt32)
  /// All has been said, and the client is expected to hang up.
  case finish
}

/// One thing that a conversation wants done.
enum StreamAction {
  case client(ClientStreamCommand)
  case link(LinkID, LinkCommand)
}
