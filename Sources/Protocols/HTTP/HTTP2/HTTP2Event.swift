public import Base

/// An event received on an HTTP/2 connection.
public enum HTTP2Event: Equatable, Sendable {
  /// A request (server) or a final response (client). Informational responses are skipped.
  case headers(stream: UInt32, HeaderFields, endStream: Bool)
  /// A request whose headers exceed `HTTP2Limits.headerListBytesMax`. The server should respond
  /// with 431.
  case oversizedHeaders(stream: UInt32, endStream: Bool)
  /// Part of a body. It shares the storage of the read buffer, so do not retain it longer than
  /// needed.
  case data(stream: UInt32, Bytes, endStream: Bool)
  /// Trailers, which end the stream in this direction.
  case trailers(stream: UInt32, HeaderFields)
  /// The stream was reset, either by the peer or locally because of a protocol violation.
  case reset(stream: UInt32, HTTP2ErrorCode)
  /// The unsent output of a congested stream fell to `HTTP2Limits.writableBytes`.
  case writable(stream: UInt32)
  case pong(UInt64)
  /// The peer accepts no streams above `lastStream`. Local streams above it get `.reset` events.
  case goAway(lastStream: UInt32, HTTP2ErrorCode, debug: Bytes)
  /// The connection has failed. Write the remaining output of `takeOutput` (GOAWAY) and close.
  case failed(HTTP2ConnectionError)
}
