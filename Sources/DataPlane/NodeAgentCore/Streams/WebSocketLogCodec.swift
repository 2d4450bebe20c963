public import Base
public import HTTP

/// Encodes a container's log for a WebSocket, as browsers request it: one stream in one direction.
public struct WebSocketLogCodec: Sendable {
  /// The headers of the 101 response.
  public let responseHeaders: HeaderFields
  private let isText: Bool
  private var messages = WebSocketReader(messageBytesMax: 64 << 10)

  /// The message that follows the last part of the log.
  public static let end = WebSocketMessage.close().encoded

  private static let binary = "binary.k8s.io"
  private static let text = "base64.binary.k8s.io"

  /// Returns nil if the request is not a WebSocket upgrade.
  public init?(_ fields: HeaderFields, sha1: (Bytes) -> Bytes) {
    guard let handshake = WebSocketHandshake(fields) else { return nil }
    let chosen = handshake.subprotocols.first { $0 == Self.binary || $0 == Self.text }
    isText = chosen == Self.text
    responseHeaders = handshake.responseFields(subprotocol: chosen, sha1: sha1)
  }

  public func encode(_ part: Bytes) -> Bytes {
    WebSocketMessage(isText ? .text : .binary, isText ? Bytes(Base64.encode(part)) : part).encoded
  }

  /// Only ping and close messages have an effect.
  public mutating func handleClientBytes(_ bytes: Bytes) -> (reply: Bytes, isLast: Bool) {
    var (input, reply) = (bytes, Bytes())
    do {
      while let message = try messages.nextMessage(from: &input) {
        if message.kind == .close { return (Self.end, true) }
        // It is enough to respond to the latest ping (RFC 6455 §5.5.3).
        if message.kind == .ping { reply = WebSocketMessage(.pong, message.payload).encoded }
      }
      return (reply, false)
    } catch {
      return (WebSocketMessage.close(because: error).encoded, true)
    }
  }
}
