public import Base

/// The frames of SPDY/3.1 that Kubernetes' streams use (§2.2, §2.6).
///
/// Kubernetes clients neither send nor honor window updates, so only TCP provides flow control.
public enum SPDYFrame: Hashable, Sendable {
  /// SYN_STREAM.
  case open(stream: UInt32, HeaderFields, isLast: Bool)
  /// SYN_REPLY, which needs no fields.
  case accept(stream: UInt32)
  case data(stream: UInt32, Bytes, isLast: Bool)
  /// RST_STREAM.
  case reset(stream: UInt32, status: UInt32)
  case ping(UInt32)

  /// The RST_STREAM status for a stream that was not accepted (§2.6.3).
  public static let refusedStream: UInt32 = 3

  enum ControlType: UInt16 {
    case synStream = 1
    case synReply = 2
    case resetStream = 3
    case ping = 6
    case headers = 8
  }

  static let headBytes = 8
  static let controlBit: UInt32 = 1 << 31
  /// The upper half of a control frame's first word: the control bit and version 3.
  static let controlMark: UInt32 = 0x8003
  /// FLAG_FIN within the second word, whose lower bits are the length.
  static let lastFlag: UInt32 = 1 << 24
  static let payloadBytesMax = 0xFF_FFFF
}
