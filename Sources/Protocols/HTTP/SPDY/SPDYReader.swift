public import Base
public import Deflate

/// A SPDY protocol violation by the peer.
public enum SPDYError: Error, Hashable, Sendable {
  case unsupportedVersion
  case controlFrameTooLarge
  case frameTooShort
  case compression(InflateError)
}

/// Incrementally parses the frames from one side of a connection. Control frames without a
/// `SPDYFrame` case are skipped.
public struct SPDYReader: Sendable {
  private var inflater = Inflater(HeaderBlock.framing)
  /// The incomplete frame, including its header.
  private var partial = ByteBuffer()

  /// The maximum size of a control frame, and of its decompressed fields.
  private static let controlBytesMax = 16 << 10

  public init() {}

  /// Consumes bytes from the front of `input` and returns the next complete frame, or nil when all
  /// input is consumed. After an error, the connection is unusable.
  public mutating func nextFrame(from input: inout Bytes) throws(SPDYError) -> SPDYFrame? {
    while bufferInput(to: SPDYFrame.headBytes, from: &input) {
      let (first, second) = try (
        Self.uint32(0, of: partial.bytes), Self.uint32(1, of: partial.bytes)
      )
      let length = Int(second) & SPDYFrame.payloadBytesMax
      let isControl = first & SPDYFrame.controlBit != 0
      if isControl {
        guard first >> 16 == SPDYFrame.controlMark else { throw .unsupportedVersion }
        guard length <= Self.controlBytesMax else { throw .controlFrameTooLarge }
      }
      guard bufferInput(to: SPDYFrame.headBytes + length, from: &input) else { return nil }
      let payload = partial.take().dropFirst(SPDYFrame.headBytes)
      let isLast = second & SPDYFrame.lastFlag != 0
      guard isControl else { return .data(stream: first, payload, isLast: isLast) }
      if let type = SPDYFrame.ControlType(rawValue: UInt16(truncatingIfNeeded: first)) {
        return try parseControlFrame(type, payload, isLast: isLast)
      }
    }
    return nil
  }

  private mutating func bufferInput(to count: Int, from input: inout Bytes) -> Bool {
    let part = input.prefix(max(0, count - partial.count))
    input = input.dropFirst(part.count)
    partial.write(part)
    return partial.count >= count
  }

  private mutating func parseControlFrame(
    _ type: SPDYFrame.ControlType, _ payload: Bytes, isLast: Bool
  ) throws(SPDYError) -> SPDYFrame {
    let number = try Self.uint32(0, of: payload)
    let stream = number & ~SPDYFrame.controlBit
    switch type {
    case .synStream:
      return .open(stream: stream, try decompressHeaders(payload.dropFirst(10)), isLast: isLast)
    case .synReply, .headers:
      // These fields are unused, but must be decompressed because later blocks refer to them.
      _ = try decompressHeaders(payload.dropFirst(4))
      return type == .synReply
        ? .accept(stream: stream) : .data(stream: stream, Bytes(), isLast: isLast)
    case .resetStream: return .reset(stream: stream, status: try Self.uint32(1, of: payload))
    case .ping: return .ping(number)
    }
  }

  private mutating func decompressHeaders(_ compressed: Bytes) throws(SPDYError) -> HeaderFields {
    let block: Bytes
    do {
      block = try inflater.inflate(compressed, bytesMax: Self.controlBytesMax)
    } catch {
      throw .compression(error)
    }
    guard let fields = try? HeaderBlock.decode(block) else { throw .frameTooShort }
    return fields
  }

  private static func uint32(_ index: Int, of bytes: Bytes) throws(SPDYError) -> UInt32 {
    guard bytes.count >= 4 * index + 4 else { throw .frameTooShort }
    return bytes.bigEndian32(at: 4 * index)
  }
}

extension SPDYError: CustomStringConvertible {
  public var description: String {
    switch self {
    case .unsupportedVersion: "unsupported SPDY version"
    case .controlFrameTooLarge: "a SPDY control frame exceeds the size limit"
    case .frameTooShort: "a SPDY frame is too short"
    case .compression(let error): "cannot decompress the SPDY headers: \(error)"
    }
  }
}
