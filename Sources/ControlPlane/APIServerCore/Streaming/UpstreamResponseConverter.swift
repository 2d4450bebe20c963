public import Base
public import HTTP

/// Converts another server's response, as it arrives, to the response for the API server's client.
///
/// It receives one head, any number of body chunks, and the end, in this order.
public protocol UpstreamResponseConverter: Sendable {
  mutating func receiveHead(_ status: StatusCode, _ fields: HeaderFields) -> [ResponsePart]
  mutating func receiveBody(_ bytes: Bytes) -> [ResponsePart]
  mutating func receiveEnd() -> [ResponsePart]

  /// Returns the complete response to send if the server fails before anything has been sent to the
  /// client.
  func failureResponse(_ reason: String) -> APIResponse
}

extension UpstreamResponseConverter {
  public func failureResponse(_ reason: String) -> APIResponse {
    APIStatus.serviceUnavailable("error trying to reach service: \(reason)").response
  }
}

/// A complete response, or one part of a streamed response.
public enum ResponsePart: Equatable, Sendable {
  case complete(APIResponse)
  case head(StatusCode, HeaderFields)
  case body(Bytes, isLast: Bool)
}
