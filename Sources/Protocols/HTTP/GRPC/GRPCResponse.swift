public import Base

extension HTTP2Connection {
  /// Sends the complete response of a unary call: the headers if not yet sent, the message, and
  /// status OK.
  public mutating func sendUnaryResponse(stream: UInt32, _ message: Bytes) {
    guard let slot = streams.findAndCacheSlot(stream) else { return }
    if !streams[slot].hasSentHeaders { sendResponseHeaders(stream: stream) }
    sendMessage(stream: stream, message)
    sendTrailers(stream: stream, encoded: GRPCResponse.okBlock)
  }

  /// Sends the headers of a gRPC response. Call it once, before the first message.
  public mutating func sendResponseHeaders(stream: UInt32) {
    sendHeaders(stream: stream, encoded: GRPCResponse.headersBlock, endStream: false)
  }

  /// Ends a call with trailers, or with a "Trailers-Only" response if no headers were sent.
  public mutating func sendStatus(stream: UInt32, _ status: GRPCStatus) {
    if !hasSentHeaders(stream: stream) {
      var fields = GRPCResponse.headers
      for field in status.trailers { fields.append(field.name, field.value) }
      sendHeaders(stream: stream, fields, endStream: true)
    } else if status == .ok {
      sendTrailers(stream: stream, encoded: GRPCResponse.okBlock)
    } else {
      sendTrailers(stream: stream, status.trailers)
    }
  }
}

/// Header blocks that every successful call sends, encoded once.
public enum GRPCResponse {
  public static let headers: HeaderFields = [
    ":status": "200", "content-type": "application/grpc", "grpc-accept-encoding": "gzip",
  ]
  static let headersBlock = HPACKEncoder.encode(headers)
  static let okBlock = HPACKEncoder.encode(GRPCStatus.ok.trailers)
}
