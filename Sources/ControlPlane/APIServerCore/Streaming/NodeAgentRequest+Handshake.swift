import Base
import HTTP

extension NodeAgentRequest {
  /// Only these headers are forwarded, so that the client's credentials never reach a node.
  private static let handshakeFields: [Bytes] = [
    "upgrade", "sec-websocket-key", "sec-websocket-version", "sec-websocket-protocol",
    "x-stream-protocol-version",
  ]

  /// Adds the client's protocol upgrade headers, if it sent any.
  func withHandshake(of request: APIRequest) -> NodeAgentRequest {
    guard !request.fields.upgrades.isEmpty else { return self }
    var forwarded = self
    forwarded.fields = HeaderFields(
      request.fields.filter { Self.handshakeFields.contains($0.name) })
    forwarded.fields.append("connection", "Upgrade")
    return forwarded
  }
}
