import Base
import HTTP

/// Decodes a client's bytes to stream events, and encodes commands, in one `ChannelProtocol`.
struct ClientStreamCodec: Sendable {
  private let streamProtocol: ChannelProtocol
  private var messages = WebSocketReader(messageBytesMax: messageBytesMax)
  private var frames = SPDYReader()
  private var writer = SPDYWriter()
  private var latestStream: UInt32 = 0
  private var hasSentClose = false

  struct ReadResult {
    var events: [ClientStreamEvent] = []
    /// Responses at the transport level, such as to pings.
    var replies: [Bytes] = []
    var closeReason: StreamSession.CloseReason?
  }

  /// The kubelet's limit. Some clients send a whole archive as one message.
  private static let messageBytesMax = 32 << 20
  /// From version 5 on, a message on this channel names another channel that was closed.
  private static let closingChannel: UInt8 = 255
  private static let firstDigit = UInt8(ascii: "0")

  init(_ streamProtocol: ChannelProtocol) {
    self.streamProtocol = streamProtocol
  }

  // MARK: - From the client

  mutating func read(_ bytes: Bytes) -> ReadResult {
    var result = ReadResult()
    if streamProtocol.transport == .spdy {
      readFrames(bytes, into: &result)
    } else {
      readMessages(bytes, into: &result)
    }
    return result
  }

  private mutating func readMessages(_ bytes: Bytes, into result: inout ReadResult) {
    var input = bytes
    do {
      while result.closeReason == nil, let message = try messages.nextMessage(from: &input) {
        switch message.kind {
        case .text, .binary: readPayload(message.payload, into: &result)
        case .ping: result.replies += encode(WebSocketMessage(.pong, message.payload))
        case .pong: break
        case .close:
          result.replies += encode(.close())
          result.closeReason = .clientDisconnected
        }
      }
    } catch {
      result.replies += encode(.close(because: error))
      result.closeReason = .badWebSocket(error)
    }
  }

  private mutating func readPayload(_ payload: Bytes, into result: inout ReadResult) {
    guard !payload.isEmpty else { return }
    let (channel, rest) = (payload[0], payload.dropFirst(1))
    switch streamProtocol.transport {
    case .channels
    where streamProtocol.version >= 5 && channel == Self.closingChannel && rest.count == 1:
      result.events.append(.ended(UInt32(rest[0])))
    case .channels: result.events.append(.data(UInt32(channel), rest))
    case .textChannels:
      if let bytes = Base64.decode(rest.text) {
        result.events.append(.data(UInt32(channel &- Self.firstDigit), bytes))
      } else {
        result.closeReason = .badBase64
      }
    case .spdy, .tunnelledSPDY: readFrames(payload, into: &result)
    }
  }

  private mutating func readFrames(_ bytes: Bytes, into result: inout ReadResult) {
    var input = bytes
    do {
      while result.closeReason == nil, let frame = try frames.nextFrame(from: &input) {
        switch frame {
        // A client's stream IDs are odd and increasing (SPDY/3.1 §2.3.2), so none is reused.
        case .open(let stream, _, _) where stream.isMultiple(of: 2) || stream <= latestStream:
          result.closeReason = .badStreamNumber
        case .open(let stream, let fields, let isLast):
          latestStream = stream
          result.events.append(.opened(stream, fields))
          if isLast { result.events.append(.ended(stream)) }
        case .data(let stream, let bytes, let isLast):
          if !bytes.isEmpty { result.events.append(.data(stream, bytes)) }
          if isLast { result.events.append(.ended(stream)) }
        case .reset(let stream, _): result.events.append(.reset(stream))
        case .ping: result.replies += encode(frame)
        case .accept: break
        }
      }
    } catch {
      result.closeReason = .badSPDY(error)
    }
  }

  // MARK: - To the client

  /// Returns the bytes to send, or nothing if the protocol cannot express the command.
  mutating func encodeCommand(_ command: ClientStreamCommand) -> [Bytes] {
    switch command {
    case .accept(let stream): encode(.accept(stream: stream))
    case .reject(let stream): encode(.reset(stream: stream, status: SPDYFrame.refusedStream))
    case .send(let stream, let bytes): encode(bytes, on: stream)
    case .end(let stream): encode(.data(stream: stream, Bytes(), isLast: true))
    case .finish: streamProtocol.transport == .spdy ? [] : encode(.close())
    }
  }

  private mutating func encode(_ bytes: Bytes, on stream: UInt32) -> [Bytes] {
    switch streamProtocol.transport {
    case .channels:
      return encode(WebSocketMessage(.binary, Bytes([UInt8(stream)] + bytes.array)))
    case .textChannels:
      let text = [Self.firstDigit + UInt8(stream)] + Base64.encode(bytes).utf8
      return encode(WebSocketMessage(.text, Bytes(text)))
    case .spdy, .tunnelledSPDY: return encode(.data(stream: stream, bytes, isLast: false))
    }
  }

  private mutating func encode(_ frame: SPDYFrame) -> [Bytes] {
    switch streamProtocol.transport {
    case .channels, .textChannels: []
    case .spdy: [writer.encode(frame)]
    case .tunnelledSPDY: encode(WebSocketMessage(.binary, writer.encode(frame)))
    }
  }

  private mutating func encode(_ message: WebSocketMessage) -> [Bytes] {
    guard !hasSentClose else { return [] }
    hasSentClose = message.kind == .close
    return [message.encoded]
  }
}
