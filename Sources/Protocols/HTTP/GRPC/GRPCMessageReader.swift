public import Base
import Deflate

/// Splits a stream's DATA into gRPC messages (grpc/doc/PROTOCOL-HTTP2.md, Length-Prefixed-Message).
///
/// A message that is contained in one DATA frame shares the frame's storage.
public struct GRPCMessageReader: Sendable {
  /// The size limit of a message. etcd uses `--max-request-bytes` + 512 KiB.
  public let messageBytesMax: Int
  private let usesGzip: Bool
  private var partial = ByteBuffer()
  /// The total size of the message in `partial`, including its prefix; nil until the prefix has
  /// arrived.
  private var expectedBytes: Int?
  /// The maximum capacity that is reserved based only on the length prefix.
  private static let reservedBytesMax = 4 << 20

  /// With `usesGzip`, messages with the compressed flag are returned decompressed.
  public init(messageBytesMax: Int, usesGzip: Bool = false) {
    self.messageBytesMax = messageBytesMax
    self.usesGzip = usesGzip
  }

  /// Whether no partial message is buffered, so the stream may end here.
  public var isAtBoundary: Bool { partial.isEmpty }

  public var bufferedBytes: Int { partial.count }

  /// Consumes bytes from the front of `input` and returns the next complete message. Returns nil
  /// after consuming all input without completing a message.
  ///
  /// Throws `resourceExhausted` for a message that is too large, before or after decompression,
  /// and `internalError` for one that cannot be decompressed.
  public mutating func nextMessage(from input: inout Bytes) throws(GRPCStatus) -> Bytes? {
    if partial.isEmpty, input.count >= Self.prefixBytes {
      let totalBytes = Self.prefixBytes + (try messageLength(input))
      if input.count >= totalBytes {
        let message = try decodeMessage(in: input, end: totalBytes)
        input = input.dropFirst(totalBytes)
        return message
      }
    }
    guard !input.isEmpty, try bufferPartialMessage(from: &input) else { return nil }
    let prefixed = partial.take()
    return try decodeMessage(in: prefixed, end: prefixed.count)
  }

  private func decodeMessage(in prefixed: Bytes, end: Int) throws(GRPCStatus) -> Bytes {
    let sent = prefixed[Self.prefixBytes..<end]
    guard prefixed[0] == Self.compressedFlag else { return sent }
    do {
      return try Inflater.inflate(sent, .gzip, bytesMax: messageBytesMax)
    } catch .outputTooLarge {
      throw GRPCStatus(
        .resourceExhausted,
        "grpc: received message after decompression larger than max \(messageBytesMax)")
    } catch {
      throw GRPCStatus(.internalError, "grpc: failed to decompress the received message: \(error)")
    }
  }

  public mutating func receive(_ bytes: Bytes, into messages: inout [Bytes]) throws(GRPCStatus) {
    var input = bytes
    while let message = try nextMessage(from: &input) { messages.append(message) }
  }

  static let prefixBytes = 5
  private static let compressedFlag: UInt8 = 1

  /// Moves bytes to `partial` until it holds one message. Returns whether the message is complete.
  private mutating func bufferPartialMessage(from input: inout Bytes) throws(GRPCStatus) -> Bool {
    let totalBytes: Int
    if let known = expectedBytes {
      totalBytes = known
    } else {
      appendToPartial(Self.prefixBytes - partial.count, from: &input)
      guard partial.count >= Self.prefixBytes else { return false }
      totalBytes = Self.prefixBytes + (try messageLength(partial.bytes))
      // Otherwise a large List response would be copied each time the buffer grows.
      partial.reserve(min(totalBytes, Self.reservedBytesMax) - partial.count)
      expectedBytes = totalBytes
    }
    appendToPartial(totalBytes - partial.count, from: &input)
    guard partial.count == totalBytes else { return false }
    expectedBytes = nil
    return true
  }

  private mutating func appendToPartial(_ count: Int, from input: inout Bytes) {
    guard count > 0 else { return }
    partial.write(input.prefix(count))
    input = input.dropFirst(count)
  }

  /// Validates a five-byte prefix and returns the message length.
  private func messageLength(_ prefix: Bytes) throws(GRPCStatus) -> Int {
    guard prefix[0] == 0 || prefix[0] == Self.compressedFlag && usesGzip else {
      throw GRPCStatus(.internalError, "grpc: compressed flag set with identity or empty encoding")
    }
    var length = 0
    for offset in 1..<5 { length = length << 8 | Int(prefix[offset]) }
    guard length <= messageBytesMax else {
      throw GRPCStatus(
        .resourceExhausted,
        "grpc: received message larger than max (\(length) vs. \(messageBytesMax))")
    }
    return length
  }
}
