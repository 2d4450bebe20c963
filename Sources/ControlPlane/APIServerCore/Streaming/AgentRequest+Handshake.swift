import Base
import HTTP

extension AgentRequest {
  /// Only these reach the agent: a client's credentials are not for nodes.
  private static let handshakeFields: [Bytes] = [
    "upgrade", "sec-websocket-key", "sec-websocket-version", "sec-websocket-protocol",
    "x-stream-protocol-version",
  ]

  /// Adds the client's wish to switch protocols, if it has one.
  func withHandshake(of request: APIRequest) -> AgentRequest {
    guard !request.fields.upgrades.isEmpty else { return self }
    var forwarded = self
    forwarded.fields = HeaderFields(
      request.fields.filter { Self.handshakeFields.contains($0.name) })
    forwarded.fields.append("connection", "Upgrade")
    return forwarded
  }
}
