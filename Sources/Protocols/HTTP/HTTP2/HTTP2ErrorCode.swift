/// An HTTP/2 error code (RFC 9113 §7). Unknown codes are preserved and must not trigger special
/// behavior.
public struct HTTP2ErrorCode: RawRepresentable, Hashable, Sendable {
  public let rawValue: UInt32

  public init(rawValue: UInt32) {
    self.rawValue = rawValue
  }

  public static let noError = Self(rawValue: 0x0)
  public static let protocolError = Self(rawValue: 0x1)
  public static let internalError = Self(rawValue: 0x2)
  public static let flowControlError = Self(rawValue: 0x3)
  public static let streamClosed = Self(rawValue: 0x5)
  public static let frameSizeError = Self(rawValue: 0x6)
  public static let refusedStream = Self(rawValue: 0x7)
  public static let cancel = Self(rawValue: 0x8)
  public static let compressionError = Self(rawValue: 0x9)
  public static let enhanceYourCalm = Self(rawValue: 0xB)
}

/// A protocol violation by the peer that ends the whole connection.
public enum HTTP2ConnectionError: Error, Equatable, Sendable {
  /// The first bytes were not the preface, or the first frame was not SETTINGS (RFC 9113 §3.4).
  case badPreface
  case frameTooLarge(bytes: Int)
  /// A frame's length does not fit its type (RFC 9113 §6).
  case badFrameSize(type: UInt8, bytes: Int)
  /// A frame type is not allowed on its stream: stream 0, an idle stream, or a stream ID that only
  /// the other endpoint may use.
  case badStream(type: UInt8, stream: UInt32)
  /// Padding as long as the payload or longer (RFC 9113 §6.1).
  case badPadding(stream: UInt32)
  /// Another frame inside a header block, or a CONTINUATION outside (RFC 9113 §6.10).
  case brokenHeaderBlock(stream: UInt32)
  /// HPACK could not be decoded: the table state is lost (RFC 9113 §4.3).
  case compression(HPACKError)
  /// A setting outside its range (RFC 9113 §6.5.2).
  case badSetting(identifier: UInt16, value: UInt32)
  /// A WINDOW_UPDATE of 0 for the connection (RFC 9113 §6.9).
  case zeroIncrement
  /// The connection's window was overrun or raised beyond 2^31-1 (RFC 9113 §6.9.1).
  case flowControl
  /// PUSH_PROMISE was received although push is disabled (RFC 9113 §6.6).
  case unexpectedPush
  case abuse(HTTP2Abuse)

  public var code: HTTP2ErrorCode {
    switch self {
    case .badPreface, .badStream, .badPadding, .brokenHeaderBlock, .unexpectedPush, .zeroIncrement:
      .protocolError
    case .frameTooLarge, .badFrameSize: .frameSizeError
    case .compression(.listTooLarge): .enhanceYourCalm
    case .compression: .compressionError
    case .badSetting(let identifier, _):
      identifier == HTTP2Settings.initialWindowIdentifier ? .flowControlError : .protocolError
    case .flowControl: .flowControlError
    case .abuse: .enhanceYourCalm
    }
  }
}

/// Denial-of-service patterns that waste CPU time or memory.
public enum HTTP2Abuse: Equatable, Sendable {
  /// Streams are opened and immediately reset (CVE-2023-44487).
  case rapidReset
  /// Too many SETTINGS, PING, PRIORITY, WINDOW_UPDATE, empty DATA or unknown frames without useful
  /// work.
  case controlFlood
  /// A header block in more frames, or of more bytes, than allowed (CVE-2024-27316).
  case headerFlood
  /// Replies to control frames pile up because the peer does not read (CVE-2019-9512, 9515).
  case outputFlood
  case streamErrors
}

extension HTTP2ConnectionError: CustomStringConvertible {
  public var description: String {
    switch self {
    case .badPreface: "the peer did not send a valid HTTP/2 connection preface"
    case .frameTooLarge(let bytes): "a frame of \(bytes) bytes exceeds the maximum frame size"
    case .badFrameSize(let type, let bytes):
      "a frame of type \(type) has an invalid length of \(bytes) bytes"
    case .badStream(let type, let stream):
      "a frame of type \(type) is not allowed on stream \(stream)"
    case .badPadding(let stream): "a frame on stream \(stream) has invalid padding"
    case .brokenHeaderBlock(let stream): "header frames are out of order on stream \(stream)"
    case .compression(let error): "cannot decode the headers: \(error)"
    case .badSetting(let identifier, let value):
      "HTTP/2 setting \(identifier) has the invalid value \(value)"
    case .zeroIncrement: "the peer sent a WINDOW_UPDATE frame with an increment of 0"
    case .flowControl: "the peer violated the flow control limits of the connection"
    case .unexpectedPush: "the peer sent a PUSH_PROMISE frame, but server push is disabled"
    case .abuse(.rapidReset): "the peer opened and immediately reset too many streams"
    case .abuse(.controlFlood): "the peer sent too many control frames"
    case .abuse(.headerFlood): "the peer sent a header block with too many frames or bytes"
    case .abuse(.outputFlood): "the peer is not reading the responses to its control frames"
    case .abuse(.streamErrors): "the peer caused too many stream errors"
    }
  }
}
