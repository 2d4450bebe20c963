import Base
import HTTP

/// Turns a client's bytes into events of its streams, and commands into bytes, in one dialect.
struct ClientWire: Sendable {
  private let dialect: Dialect
  private var messages = WebSocketReader(messageBytesMax: messageBytesMax)
  private var frames = SPDYReader()
  private var writer = SPDYWriter()
  private var latestStream: UInt32 = 0
  private var hasSentClose = false

  /// The results of one read.
  struct Reading {
    var events: [ClientEvent] = []
    /// Answers that the carrier gives by itself, as to pings.
    var replies: [Bytes] = []
    var ending: StreamSession.Ending?
  }

  /// A kubelet takes as much. Some clients send a whole archive as one message.
  private static let messageBytesMax = 32 << 20
  /// From version 5 on, a message on this channel names another that has ended.
  private static let closingChannel: UInt8 = 255
  private static let firstDigit = UInt8(ascii: "0")

  init(_ dialect: Dialect) {
    self.dialect = dialect
  }

  // MARK: - From the client

  mutating func read(_ bytes: Bytes) -> Reading {
    var reading = Reading()
    if dialect.carrier == .spdy {
      readFrames(bytes, into: &reading)
    } else {
      readMessages(bytes, into: &reading)
    }
    return reading
  }

  private mutating func readMessages(_ bytes: Bytes, into reading: inout Reading) {
    var input = bytes
    do {
      while reading.ending == nil, let message = try messages.next(from: &input) {
        switch message.kind {
        case .text, .binary: readPayload(message.payload, into: &reading)
        case .ping: reading.replies += encode(WebSocketMessage(.pong, message.payload))
        case .pong: break
        case .close:
          reading.replies += encode(.close())
          reading.ending = .clientLeft
        }
      }
    } catch {
      reading.replies += encode(.close(because: error))
      reading.ending = .badWebSocket(error)
    }
  }

  private mutating func readPayload(_ payload: Bytes, into reading: inout Reading) {
    guard !payload.isEmpty else { return }
    let (channel, rest) = (payload[0], payload.dropFirst(1))
    switch dialect.carrier {
    case .channels where dialect.version >= 5 && channel == Self.closingChannel && rest.count == 1:
      reading.events.append(.ended(UInt32(rest[0])))
    case .channels: reading.events.append(.data(UInt32(channel), rest))
    case .textChannels:
      if let bytes = Base64.decode(rest.text) {
        reading.events.append(.data(UInt32(channel &- Self.firstDigit), bytes))
      } else {
        reading.ending = .badBase64
      }
    case .spdy, .tunnelledSPDY: readFrames(payload, into: &reading)
    }
  }

  private mutating func readFrames(_ bytes: Bytes, into reading: inout Reading) {
    var input = bytes
    do {
      while reading.ending == nil, let frame = try frames.next(from: &input) {
        switch frame {
        // A client's numbers are odd and rise (SPDY/3.1 §2.3.2), so none is ever used twice.
        case .open(let stream, _, _) where stream.isMultiple(of: 2) || stream <= latestStream:
          reading.ending = .badStreamNumber
        case .open(let stream, let fields, let isLast):
          latestStream = stream
          reading.events.append(.opened(stream, fields))
          if isLast { reading.events.append(.ended(stream)) }
        case .data(let stream, let bytes, let isLast):
          if !bytes.isEmpty { reading.events.append(.data(stream, bytes)) }
          if isLast { reading.events.append(.ended(stream)) }
        case .reset(let stream, _): reading.events.append(.reset(stream))
        case .ping: reading.replies += encode(frame)
        case .accept: break
        }
      }
    } catch {
      reading.ending = .badSPDY(error)
    }
  }

  // MARK: - To the client

  /// Returns what is to be sent: nothing, where the dialect cannot say it.
  mutating func write(_ command: ClientCommand) -> [Bytes] {
    switch command {
    case .accept(let stream): encode(.accept(stream: stream))
    case .refuse(let stream): encode(.reset(stream: stream, status: SPDYFrame.refusedStream))
    case .send(let stream, let bytes): encode(bytes, on: stream)
    case .end(let stream): encode(.data(stream: stream, Bytes(), isLast: true))
    case .finish: dialect.carrier == .spdy ? [] : encode(.close())
    }
  }

  private mutating func encode(_ bytes: Bytes, on stream: UInt32) -> [Bytes] {
    switch dialect.carrier {
    case .channels:
      return encode(WebSocketMessage(.binary, Bytes([UInt8(stream)] + bytes.array)))
    case .textChannels:
      let text = [Self.firstDigit + UInt8(stream)] + Base64.encode(bytes).utf8
      return encode(WebSocketMessage(.text, Bytes(text)))
    case .spdy, .tunnelledSPDY: return encode(.data(stream: stream, bytes, isLast: false))
    }
  }

  private mutating func encode(_ frame: SPDYFrame) -> [Bytes] {
    switch dialect.carrier {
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
