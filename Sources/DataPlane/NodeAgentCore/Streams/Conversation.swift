import Base
import HTTP

/// The meaning of a session's streams, whichever dialect carries them.
protocol Conversation: Sendable {
  mutating func begin(into moves: inout [Move])
  mutating func hear(_ event: ClientEvent, into moves: inout [Move])
  mutating func hear(_ event: LinkEvent, on link: LinkID, into moves: inout [Move])
  /// Says the last words before this side hangs up.
  mutating func interrupt(because reason: String, into moves: inout [Move])
}

/// Something that the client did on one of its streams.
enum ClientEvent {
  /// It is answered with `accept` or `refuse`.
  case opened(UInt32, HeaderFields)
  case data(UInt32, Bytes)
  /// The client sends no more on the stream, and still reads.
  case ended(UInt32)
  /// The client neither sends nor reads any more on the stream.
  case reset(UInt32)
}

/// Something that the client is told about one of its streams, or about all.
enum ClientCommand {
  case accept(UInt32)
  case refuse(UInt32)
  case send(UInt32, Bytes)
  case end(UInt32)
  /// All has been said, and the client is expected to hang up.
  case finish
}

/// One thing that a conversation wants done.
enum Move {
  case client(ClientCommand)
  case link(LinkID, LinkCommand)
}
