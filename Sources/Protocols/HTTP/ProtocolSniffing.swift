public import Base

/// The protocol of a plaintext connection, detected from its first bytes.
public enum SniffedProtocol: Equatable, Sendable {
  /// The bytes are a prefix of the HTTP/2 preface: wait for more.
  case undecided
  case http2
  case http1

  /// Detects the protocol from the first 16 bytes. `PRI * HTTP/2.0` (RFC 9113 §3.4) is not a valid
  /// HTTP/1.1 request line.
  public static func sniff(_ bytes: Bytes) -> SniffedProtocol {
    let seen = min(bytes.count, decisiveBytes)
    guard bytes.prefix(seen) == http2Preface.prefix(seen) else { return .http1 }
    return seen == decisiveBytes ? .http2 : .undecided
  }

  private static let decisiveBytes = 16
}

/// The 24-byte connection preface of an HTTP/2 client (RFC 9113 §3.4).
public let http2Preface = Bytes("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n")
