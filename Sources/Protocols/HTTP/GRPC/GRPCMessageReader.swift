public import Base
import Deflate

/// Cuts messages out of a stream's DATA (grpc/doc/PROTOCOL-HTTP2.md, Length-Prefixed-Message).
///
/// A message that lies within one DATA frame shares its storage.
public struct GRPCMessageReader: Sendable {
  /// Largest message taken; etcd: `--max-request-bytes` + 512 KiB.
  public let messageBytesMax: Int
  private let usesGzip: Bool
  private var partial = ByteBuffer()
  /// Bytes of the message in `partial` once it is whole, with its prefix; nil until that has come.
  private var expectedBytes: Int?
  /// At most so many bytes of room are made on the word of a message's prefix alone.
  private static let reservedBytesMax = 4 << 20

  /// With `usesGzip`, messages that are marked as compressed are handed out decompressed.
  public init(messageBytesMax: Int, usesGzip: Bool = false) {
    self.messageBytesMax = messageBytesMax
    self.usesGzip = usesGzip
  }

  /// Whether the stream may end here: no message has begun.
  public var isAtBoundary: Bool { partial.isEmpty }

  /// Bytes kept of a message that is not whole yet.
  public var bufferedBytes: Int { partial.count }

  /// The next message that is whole with `input`, the rest of what came; its bytes are taken off
  /// the front. Nil: all of it is taken.
  ///
  /// Throws `resourceExhausted` for a message that is too large, before or after decompression,
  /// and `internalError` for one that cannot be decompressed.
  public mutating func next(from input: inout Bytes) throws(GRPCStatus) -> Bytes? {
    if partial.isEmpty, input.count >= Self.prefixBytes {
      let totalBytes = Self.prefixBytes + (try messageLength(input))
      if input.count >= totalBytes {
        let message = try message(in: input, end: totalBytes)
        input = input.dropFirst(totalBytes)
        return message
      }
    }
    guard !input.isEmpty, try fillPartial(from: &input) else { return nil }
    let totalBytes = partial.take()
    return try message(in: totalBytes, end: totalBytes.count)
  }

  private func message(in prefixed: Bytes, end: Int) throws(GRPCStatus) -> Bytes {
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

  /// Appends the messages that `bytes` complete to `messages`.
  public mutating func receive(
    _ bytes: Bytes, into messages: inout [Bytes]
  ) throws(GRPCStatus) {
    var input = bytes
    while let message = try next(from: &input) { messages.append(message) }
  }

  static let prefixBytes = 5
  private static let compressedFlag: UInt8 = 1

  /// Moves bytes to `partial` until it holds one message; whether it does.
  private mutating func fillPartial(from input: inout Bytes) throws(GRPCStatus) -> Bool {
    let totalBytes: Int
    if let known = expectedBytes {
      totalBytes = known
    } else {
      appendToPartial(Self.prefixBytes - partial.count, from: &input)
      guard partial.count >= Self.prefixBytes else { return false }
      totalBytes = Self.prefixBytes + (try messageLength(partial.bytes))
      // Else a long list's message is copied each time that it outgrows its room.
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

  /// The length in a prefix of which five bytes are there.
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
