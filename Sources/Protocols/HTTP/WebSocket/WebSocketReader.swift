public import Base

/// The ways in which a peer's frames violate the protocol.
public enum WebSocketError: Error, Hashable, Sendable {
  /// A client's frame has no mask, or a server's frame has one.
  case wrongMasking
  /// The opcode is reserved, or the bit of an extension is set.
  case unknownKind
  /// A control frame is fragmented or longer than 125 bytes.
  case badControlFrame
  /// A continuation frame has no initial frame, or a message starts inside another.
  case badFragment
  case tooLarge
}

/// Reads frames and joins fragments into messages (RFC 6455 §5), however the input is split. Text
/// is returned as bytes, because terminals send partial characters.
public struct WebSocketReader: Sendable {
  private let messageBytesMax: Int
  private let maskBytes: Int
  private var header: [UInt8] = []
  private var frame: Frame?
  private var payload = ByteBuffer()
  /// The kind of the message whose last fragment has not arrived yet.
  private var fragmentedKind: WebSocketMessage.Kind?
  private var fragments = ByteBuffer()

  private struct Frame {
    let kind: WebSocketMessage.Kind
    let isFinal: Bool
    let payloadBytes: Int
    let mask: [UInt8]
  }

  public init(from sender: WebSocketMessage.Sender = .client, messageBytesMax: Int) {
    maskBytes = sender == .client ? 4 : 0
    self.messageBytesMax = messageBytesMax
  }

  /// Consumes bytes from the front of `input` and returns the next complete message, or nil when
  /// all input is consumed. After an error, the connection is unusable.
  public mutating func nextMessage(from input: inout Bytes) throws(WebSocketError)
    -> WebSocketMessage?
  {
    while let frame = try readHeader(from: &input) {
      let part = input.prefix(frame.payloadBytes - payload.count)
      input = input.dropFirst(part.count)
      payload.write(part)
      guard payload.count == frame.payloadBytes else { return nil }
      self.frame = nil
      var plain = payload.take().array
      if maskBytes > 0 {
        for offset in plain.indices { plain[offset] ^= frame.mask[offset & 3] }
      }
      if frame.kind.isControl { return WebSocketMessage(frame.kind, Bytes(plain)) }
      fragments.write(plain)
      fragmentedKind = frame.isFinal ? nil : frame.kind
      if frame.isFinal { return WebSocketMessage(frame.kind, fragments.take()) }
    }
    return nil
  }

  private mutating func readHeader(from input: inout Bytes) throws(WebSocketError) -> Frame? {
    while frame == nil, !input.isEmpty {
      header.append(input[0])
      input = input.dropFirst(1)
      frame = try parseHeader()
    }
    if frame != nil { header.removeAll(keepingCapacity: true) }
    return frame
  }

  private func parseHeader() throws(WebSocketError) -> Frame? {
    guard header.count >= 2 else { return nil }
    guard (header[1] & 0x80 != 0) == (maskBytes > 0) else { throw .wrongMasking }
    let shortLength = header[1] & 0x7F
    let lengthBytes = shortLength < 126 ? 0 : shortLength == 126 ? 2 : 8
    guard header.count == 2 + lengthBytes + maskBytes else { return nil }
    let digits = lengthBytes == 0 ? [shortLength] : header[2..<2 + lengthBytes]
    let length = Int(clamping: digits.reduce(UInt64(0)) { $0 << 8 | UInt64($1) })
    let (kind, isFinal) = (try messageKind(opcode: header[0] & 0x7F), header[0] & 0x80 != 0)
    if kind.isControl {
      guard isFinal, lengthBytes == 0 else { throw .badControlFrame }
    } else {
      guard length <= messageBytesMax - fragments.count else { throw .tooLarge }
    }
    return Frame(kind: kind, isFinal: isFinal, payloadBytes: length, mask: header.suffix(maskBytes))
  }

  private func messageKind(opcode: UInt8) throws(WebSocketError) -> WebSocketMessage.Kind {
    if opcode == 0 {
      guard let fragmentedKind else { throw .badFragment }
      return fragmentedKind
    }
    guard let kind = WebSocketMessage.Kind(rawValue: opcode) else { throw .unknownKind }
    guard kind.isControl || fragmentedKind == nil else { throw .badFragment }
    return kind
  }
}

extension WebSocketError: CustomStringConvertible {
  public var description: String {
    switch self {
    case .wrongMasking: "client frames must be masked and server frames must not be masked"
    case .unknownKind: "the frame uses an unsupported opcode or extension"
    case .badControlFrame: "a control frame is fragmented or longer than 125 bytes"
    case .badFragment: "message fragments are out of order"
    case .tooLarge: "the message exceeds the size limit"
    }
  }
}
