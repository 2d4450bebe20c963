public import Base
public import HTTP

/// A complete response.
public struct HTTPResponse: Hashable, Sendable {
  public let status: StatusCode
  public let fields: HeaderFields
  public let body: Bytes
}

/// The reason why a request received no complete response.
public enum HTTPClientError: Error, Hashable, Sendable {
  case unreachable(DialError)
  /// Neither `http` nor `https`, or `https` without a TLS context.
  case unsupportedScheme(String)
  /// The response is not HTTP/1.1.
  case invalidResponse(HTTP1Error)
  /// The connection ended before the response was complete.
  case truncated(ChannelCloseReason)
  case bodyTooLarge(bytesMax: Int)
  case timedOut
  case invalidProxy(HTTPProxy.InvalidURLError)
  /// The proxy did not forward the request.
  case rejectedByProxy(StatusCode)
}

/// A part of a response that is read as it arrives.
public enum HTTPStreamEvent: Sendable {
  case head(StatusCode, HeaderFields)
  case body(Bytes)
  /// The response is complete. This is the last event.
  case end
  /// The response is missing or incomplete. This is the last event.
  case failed(HTTPClientError)
}
