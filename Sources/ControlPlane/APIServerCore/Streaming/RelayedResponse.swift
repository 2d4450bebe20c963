public import Base
public import HTTP

/// Converts another server's response, as it arrives, to the response for the API server's client.
///
/// It receives one head, any number of body chunks, and the end, in this order.
public protocol RelayedResponse: Sendable {
  mutating func head(_ status: StatusCode, _ fields: HeaderFields) -> [ResponsePart]
  mutating func body(_ bytes: Bytes) -> [ResponsePart]
  mutating func end() -> [ResponsePart]

  /// Returns the complete response to send if the server fails before anything has been sent to the
  /// client.
  func failure(_ reason: String) -> APIResponse
}

/// A complete response, or one part of a streamed response.
public enum ResponsePart: Equatable, Sendable {
  case complete(APIResponse)
  case head(StatusCode, HeaderFields)
  case body(Bytes, isLast: Bool)
}
