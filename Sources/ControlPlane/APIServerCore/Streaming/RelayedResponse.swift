public import Base
public import HTTP

/// Turns what another server answers, as it arrives, into what the API server's client is sent.
///
/// It is given one head, any number of bodies and the end, in this order.
public protocol RelayedResponse: Sendable {
  mutating func head(_ status: StatusCode, _ fields: HeaderFields) -> [ResponsePart]
  mutating func body(_ bytes: Bytes) -> [ResponsePart]
  mutating func end() -> [ResponsePart]

  /// Returns the whole answer for a client that has been sent nothing, if the server fails.
  func failure(_ reason: String) -> APIResponse
}

/// Something to send to a client: a whole answer, or a head and then bodies.
public enum ResponsePart: Equatable, Sendable {
  case complete(APIResponse)
  case head(StatusCode, HeaderFields)
  case body(Bytes, isLast: Bool)
}
