public import Base

/// A client's wish to open a WebSocket, and the answer that grants it (RFC 6455 §4.2).
public struct WebSocketHandshake: Sendable {
  /// The subprotocols that the client speaks, its favourite first.
  public let subprotocols: [String]
  private let key: Bytes

  private static let keySuffix = Bytes("258EAFA5-E914-47DA-95CA-C5AB0DC85B11")

  /// Returns nil unless the fields ask for version 13 and bring a key of 16 bytes.
  public init?(_ fields: HeaderFields) {
    guard fields.upgrades.contains("websocket"), fields["sec-websocket-version"] == "13",
      let key = fields["sec-websocket-key"], Base64.decode(key.text)?.count == 16
    else { return nil }
    self.key = key
    subprotocols = fields.list("sec-websocket-protocol")
  }

  /// Returns the fields that go with status 101. No extension is ever granted.
  public func responseFields(subprotocol: String?, sha1: (Bytes) -> Bytes) -> HeaderFields {
    var fields: HeaderFields = ["connection": "Upgrade", "upgrade": "websocket"]
    let acceptHash = sha1(Bytes(joining: [key, Self.keySuffix]))
    fields.append("sec-websocket-accept", Bytes(Base64.encode(acceptHash)))
    if let subprotocol { fields.append("sec-websocket-protocol", Bytes(subprotocol)) }
    return fields
  }
}
