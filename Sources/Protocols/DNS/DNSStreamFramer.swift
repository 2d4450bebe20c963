public import Base

/// Splits a TCP stream into length-prefixed DNS messages (RFC 1035 §4.2.2).
public struct DNSStreamFramer: Sendable {
  private var unread: ArraySlice<UInt8> = []

  public init() {}

  public static func frame(_ message: Bytes) -> Bytes {
    Bytes([UInt8(message.count >> 8), UInt8(message.count & 255)] + message.array)
  }

  public mutating func append(_ bytes: Bytes) {
    unread += bytes.array
  }

  public mutating func nextMessage() -> Bytes? {
    let length = unread.prefix(2).reduce(0) { $0 << 8 | Int($1) }
    guard unread.count >= 2 + length else { return nil }
    defer { unread.removeFirst(2 + length) }
    return Bytes(Array(unread.dropFirst(2).prefix(length)))
  }
}
