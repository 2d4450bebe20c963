public import Base
import Deflate

/// Encodes the frames for one side of a connection. They must be sent in the order of encoding.
public struct SPDYWriter: Sendable {
  private var deflater = Deflater(HeaderBlock.framing)

  public init() {}

  /// Encodes a frame, whose payload must be shorter than 16 MiB.
  public mutating func encode(_ frame: SPDYFrame) -> Bytes {
    var payload = ByteBuffer()
    switch frame {
    case .open(let stream, let fields, let isLast):
      payload.write(bigEndian: stream)
      // No associated stream, no priority, no credential.
      payload.write([0, 0, 0, 0, 0, 0])
      payload.write(deflater.deflate(HeaderBlock.encode(fields), isLast: false))
      return Self.encodeControlFrame(.synStream, payload.take(), isLast: isLast)
    case .accept(let stream):
      payload.write(bigEndian: stream)
      payload.write(deflater.deflate(HeaderBlock.encode(HeaderFields()), isLast: false))
      return Self.encodeControlFrame(.synReply, payload.take())
    case .data(let stream, let bytes, let isLast):
      return Self.encodeFrame(firstWord: stream, bytes, isLast: isLast)
    case .reset(let stream, let status):
      payload.write(bigEndian: stream)
      payload.write(bigEndian: status)
      return Self.encodeControlFrame(.resetStream, payload.take())
    case .ping(let number):
      payload.write(bigEndian: number)
      return Self.encodeControlFrame(.ping, payload.take())
    }
  }

  private static func encodeControlFrame(
    _ type: SPDYFrame.ControlType, _ payload: Bytes, isLast: Bool = false
  ) -> Bytes {
    encodeFrame(
      firstWord: SPDYFrame.controlMark << 16 | UInt32(type.rawValue), payload, isLast: isLast)
  }

  private static func encodeFrame(firstWord: UInt32, _ payload: Bytes, isLast: Bool) -> Bytes {
    precondition(payload.count <= SPDYFrame.payloadBytesMax, "a length has 24 bits")
    var frame = ByteBuffer(capacity: SPDYFrame.headBytes + payload.count)
    frame.write(bigEndian: firstWord)
    frame.write(bigEndian: (isLast ? SPDYFrame.lastFlag : 0) | UInt32(payload.count))
    frame.write(payload)
    return frame.take()
  }
}
