public import Base

/// A complete message or a control frame (RFC 6455 §5).
public struct WebSocketMessage: Hashable, Sendable {
  public let kind: Kind
  public let payload: Bytes

  /// The type of a message. The raw values are the opcodes of RFC 6455 §5.2.
  public enum Kind: UInt8, Sendable {
    case text = 1
    case binary = 2
    case close = 8
    case ping = 9
    case pong = 10

    var isControl: Bool { rawValue >= Self.close.rawValue }
  }

  public enum Sender: Sendable {
    case client, server
  }

  public init(_ kind: Kind, _ payload: Bytes) {
    self.kind = kind
    self.payload = payload
  }

  /// Creates a close frame with a status code of §7.4.1.
  public static func close(because error: WebSocketError? = nil) -> WebSocketMessage {
    let code: UInt16 =
      switch error {
      case nil: 1000
      case .wrongMasking, .unknownKind, .badControlFrame, .badFragment: 1002
      case .tooLarge: 1009
      }
    var payload = ByteBuffer()
    payload.write(bigEndian: code)
    return WebSocketMessage(.close, payload.take())
  }

  /// The message as a server sends it.
  public var encoded: Bytes { encoded(from: .server) }

  /// Encodes the message as one frame. A client frame uses an all-zero mask, so send it only over
  /// TLS: masking exists to protect proxies that can read the connection.
  public func encoded(from sender: Sender) -> Bytes {
    let masked: UInt8 = sender == .client ? 0x80 : 0
    var frame = ByteBuffer(capacity: payload.count + 14)
    frame.write(0x80 | kind.rawValue)
    switch payload.count {
    case ..<126: frame.write(masked | UInt8(payload.count))
    case ...0xFFFF:
      frame.write(masked | 126)
      frame.write(bigEndian: UInt16(payload.count))
    default:
      frame.write(masked | 127)
      frame.write(bigEndian: UInt64(payload.count))
    }
    if sender == .client { frame.write(bigEndian: UInt32(0)) }
    frame.write(payload)
    return frame.take()
  }
}
