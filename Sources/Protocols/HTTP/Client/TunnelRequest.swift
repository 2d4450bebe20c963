public import Base

/// The CONNECT request by which an HTTP proxy opens a tunnel to a server (RFC 9110 §9.3.6).
public struct TunnelRequest {
  private var parser = HTTP1Parser(role: .client)

  public enum Outcome: Equatable {
    case open
    case rejected(StatusCode)
    case invalid(HTTP1Error)
  }

  /// Writes the request. `target` has the form HOST:PORT.
  public init(to target: String, through proxy: HTTPProxy, into buffer: inout ByteBuffer) {
    var fields: HeaderFields = ["host": Bytes(target), "user-agent": ExternalRequest.userAgent]
    if let value = proxy.authorization { fields.append("proxy-authorization", Bytes(value)) }
    HTTP1Writer.writeRequest(method: "CONNECT", target: Bytes(target), fields, into: &buffer)
    parser.nextResponseHasNoBody = true
  }

  /// Returns nil until the response's head is complete.
  public mutating func receive(_ bytes: Bytes) -> Outcome? {
    var events: [HTTP1Event] = []
    parser.receive(bytes, into: &events)
    for event in events {
      if case .failed(let error) = event { return .invalid(error) }
      guard case .response(let head) = event else { continue }
      return (200..<300).contains(head.status.rawValue) ? .open : .rejected(head.status)
    }
    return nil
  }
}
