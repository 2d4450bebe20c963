public import Base

/// A client's WebSocket upgrade request (RFC 6455 §4.2).
public struct WebSocketHandshake: Sendable {
  /// The subprotocols that the client supports, in order of preference.
  public let subprotocols: [String]
  private let key: Bytes

  private static let keySuffix = Bytes("258EAFA5-E914-47DA-95CA-C5AB0DC85B11")

  /// Returns nil unless the fields request version 13 and contain a 16-byte key.
  public init?(_ fields: HeaderFields) {
    guard fields.upgrades.contains("websocket"), fields["sec-websocket-version"] == "13",
      let key = fields["sec-websocket-key"], Base64.decode(key.text)?.count == 16
    else { return nil }
    self.key = key
    subprotocols = fields.listElements("sec-websocket-protocol")
  }

  /// Returns the header fields of the 101 response. Extensions are never accepted.
  public func responseFields(subprotocol: String?, sha1: (Bytes) -> Bytes) -> HeaderFields {
    var fields: HeaderFields = ["connection": "Upgrade", "upgrade": "websocket"]
    let acceptHash = sha1(Bytes(joining: [key, Self.keySuffix]))
    fields.append("sec-websocket-accept", Bytes(Base64.encode(acceptHash)))
    if let subprotocol { fields.append("sec-websocket-protocol", Bytes(subprotocol)) }
    return fields
  }
}
