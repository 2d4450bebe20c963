public import Base
import StoreServerCore

/// The framing of the peer protocol.
///
/// Each frame is its payload's length (4 bytes), the payload's CRC32C (4 bytes) and the payload.
/// The first payload in each direction is a `PeerHandshake`. TCP's checksum misses one error in
/// 65,536, so every frame has its own; integers are little-endian.
public enum PeerFraming {
  public static let headerBytes = 8
  /// The maximum payload size. A larger length is rejected before any payload is buffered.
  public static let payloadBytesMax = MemberLimits.requestBytesCeiling + (2 << 20)

  public static func writeFrame(_ payload: Bytes, into buffer: inout ByteBuffer) {
    buffer.reserve(headerBytes + payload.count)
    writeHeader(of: [payload], into: &buffer)
    buffer.write(payload)
  }

  /// Writes the header of a frame. The caller writes the payload's chunks after it.
  public static func writeHeader(of payload: [Bytes], into buffer: inout ByteBuffer) {
    let count = payload.reduce(0) { $0 + $1.count }
    precondition(count <= payloadBytesMax, "a frame must be split by its sender")
    var checksum = CRC32C()
    for chunk in payload { checksum.update(chunk) }
    buffer.write(littleEndian: UInt32(count))
    buffer.write(littleEndian: checksum.value)
  }
}

/// A protocol violation by a peer. It closes the connection, but does not stop the member.
public enum PeerFramingError: Error, Equatable, Sendable {
  case tooLong(bytes: Int)
  case checksumMismatch(expected: UInt32, actual: UInt32)
  case badMagic
  case unknownVersion(UInt16)
  case malformedHello
}

/// Splits a byte stream into frames.
public struct PeerFrameReader: Sendable {
  private var partial = ByteBuffer()
  /// The maximum capacity that is reserved based only on a frame's header.
  private static let reservedBytesMax = 2 << 20

  public init() {}

  public var partialBytes: Int { partial.count }

  /// Consumes received bytes and appends each completed payload to `payloads`. A payload that lies
  /// entirely within `bytes` is not copied.
  public mutating func receive(
    _ bytes: Bytes, into payloads: inout [Bytes]
  ) throws(PeerFramingError) {
    var input = bytes
    if !partial.isEmpty {
      fillPartialFrame(upTo: PeerFraming.headerBytes, from: &input)
      guard partial.count >= PeerFraming.headerBytes else { return }
      let length = try Self.payloadLength(header: partial.bytes)
      fillPartialFrame(upTo: PeerFraming.headerBytes + length, from: &input)
      guard partial.count == PeerFraming.headerBytes + length else { return }
      payloads.append(try Self.verifiedPayload(of: partial.take()))
    }
    while input.count >= PeerFraming.headerBytes {
      let frameLength = PeerFraming.headerBytes + (try Self.payloadLength(header: input))
      guard input.count >= frameLength else {
        // Otherwise a large frame would be copied each time the buffer grows.
        partial.reserve(min(frameLength, Self.reservedBytesMax))
        break
      }
      payloads.append(try Self.verifiedPayload(of: input[0..<frameLength]))
      input = input.dropFirst(frameLength)
    }
    partial.write(input)
  }

  private mutating func fillPartialFrame(upTo count: Int, from input: inout Bytes) {
    let missing = min(count - partial.count, input.count)
    guard missing > 0 else { return }
    partial.write(input.prefix(missing))
    input = input.dropFirst(missing)
  }

  private static func payloadLength(header: Bytes) throws(PeerFramingError) -> Int {
    let length = Int(littleEndianInteger(header, at: 0))
    guard length <= PeerFraming.payloadBytesMax else { throw .tooLong(bytes: length) }
    return length
  }

  private static func verifiedPayload(of frame: Bytes) throws(PeerFramingError) -> Bytes {
    let payload = frame.dropFirst(PeerFraming.headerBytes)
    let expected = littleEndianInteger(frame, at: 4)
    let actual = CRC32C.checksum(payload)
    guard actual == expected else { throw .checksumMismatch(expected: expected, actual: actual) }
    return payload
  }

  private static func littleEndianInteger(_ bytes: Bytes, at offset: Int) -> UInt32 {
    (0..<4).reduce(0) { $0 | UInt32(bytes[offset + $1]) << (8 * UInt32($1)) }
  }
}

extension PeerFramingError: CustomStringConvertible {
  public var description: String {
    switch self {
    case .tooLong(let bytes):
      "the message length of \(bytes) bytes exceeds the limit; the sender may not be a store "
        + "member, or only one side uses TLS"
    case .checksumMismatch: "the message does not match its checksum"
    case .badMagic: "the sender is not a Keelson store member"
    case .unknownVersion(let version):
      "the sender uses peer protocol version \(version), which this member does not support"
    case .malformedHello: "the handshake message is malformed"
    }
  }
}
