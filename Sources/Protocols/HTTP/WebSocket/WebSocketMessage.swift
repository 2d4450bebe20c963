public import Base

/// A whole message or a control frame (RFC 6455 §5).
public struct WebSocketMessage: Hashable, Sendable {
  public let kind: Kind
  public let payload: Bytes

  /// The raw values are the opcodes of §5.2.
  public enum Kind: UInt8, Sendable {
    case text = 1
    case binary = 2
    case close = 8
    case ping = 9
    case pong = 10

    var isControl: Bool { rawValue >= Self.close.rawValue }
  }

  public init(_ kind: Kind, _ payload: Bytes) {
    self.kind = kind
    self.payload = payload
  }

  /// Makes the last frame that a side sends, with the status code of §7.4.1.
  public static func close(because error: WebSocketError? = nil) -> WebSocketMessage {
    let code: UInt16 =
      switch error {
      case nil: 1000
      case .unmasked, .unknownKind, .badControlFrame, .badFragment: 1002
      case .tooLarge: 1009
      }
    var payload = ByteBuffer()
    payload.write(bigEndian: code)
    return WebSocketMessage(.close, payload.take())
  }

  /// The message as a server sends it: in one frame, without a mask.
  public var encoded: Bytes {
    var frame = ByteBuffer(capacity: payload.count + 10)
    frame.write(0x80 | kind.rawValue)
    switch payload.count {
    case ..<126: frame.write(UInt8(payload.count))
    case ...0xFFFF:
      frame.write(126)
      frame.write(bigEndian: UInt16(payload.count))
    default:
      frame.write(127)
      frame.write(bigEndian: UInt64(payload.count))
    }
    frame.write(payload)
    return frame.take()
  }
}
