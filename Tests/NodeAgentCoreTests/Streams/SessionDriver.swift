import Base
import HTTP

@testable import NodeAgentCore

/// Acts as the client and the I/O layer of one session, and collects what each of them receives.
final class SessionDriver {
  private(set) var session: StreamSession
  private(set) var closeReason: StreamSession.CloseReason?
  private var sent: [Bytes] = []
  private var commands: [PodConnectionID: [PodConnectionCommand]] = [:]
  private var writer = SPDYWriter()
  private var reader = SPDYReader()

  static func webSocket(_ offers: String) -> HeaderFields {
    [
      "connection": "Upgrade", "upgrade": "websocket", "sec-websocket-version": "13",
      "sec-websocket-key": "AAAAAAAAAAAAAAAAAAAAAA==", "sec-websocket-protocol": Bytes(offers),
    ]
  }

  static func spdy(_ offers: String) -> HeaderFields {
    ["connection": "Upgrade", "upgrade": "SPDY/3.1", "x-stream-protocol-version": Bytes(offers)]
  }

  init(_ purpose: StreamOperation, _ fields: HeaderFields) throws {
    session = try StreamSession(purpose, fields: fields) { $0 }
    step(.switched)
  }

  func step(_ event: StreamSession.Event) {
    var effects: [StreamSession.Effect] = []
    session.step(event, into: &effects)
    for effect in effects {
      switch effect {
      case .send(let bytes): sent.append(bytes)
      case .link(let link, let command): commands[link, default: []].append(command)
      case .close(let closeReason): self.closeReason = closeReason
      }
    }
  }

  /// Sends a WebSocket message with a zero mask.
  func sendMessage(_ payload: Bytes, as kind: WebSocketMessage.Kind = .binary) {
    var head = WebSocketMessage(kind, payload).encoded.array.dropLast(payload.count)
    head[1] |= 0x80
    step(.received(Bytes(Array(head) + [0, 0, 0, 0] + payload.array)))
  }

  func send(_ frames: SPDYFrame...) {
    for frame in frames { step(.received(writer.encode(frame))) }
  }

  func supervisorSends(_ frames: SupervisorFrame...) {
    step(.link(PodConnectionID(0), .received(Bytes(joining: frames.map(\.encoded)))))
  }

  /// Returns the payloads of the WebSocket messages since the last call.
  func drainMessages() -> [Bytes] {
    defer { sent = [] }
    return sent.map { $0.dropFirst($0[1] < 126 ? 2 : 4) }
  }

  func drainFrames() throws -> [SPDYFrame] {
    defer { sent = [] }
    return try sent.compactMap { bytes in
      var input = bytes
      return try reader.nextFrame(from: &input)
    }
  }

  func drainCommands(_ link: UInt32 = 0) -> [PodConnectionCommand] {
    commands.removeValue(forKey: PodConnectionID(link)) ?? []
  }

  func drainSupervisorFrames() throws -> [SupervisorFrame] {
    var reader = SupervisorFrameReader()
    return try drainCommands().flatMap { command -> [SupervisorFrame] in
      if case .send(let bytes) = command { try reader.readFrames(bytes) } else { [] }
    }
  }
}

extension SPDYFrame {
  static func end(_ stream: UInt32) -> SPDYFrame { .data(stream: stream, "", isLast: true) }

  static func opening(_ stream: UInt32, _ type: Bytes, pair: Int = 0) -> SPDYFrame {
    .open(
      stream: stream, ["streamtype": type, "port": "80", "requestid": Bytes(String(pair))],
      isLast: false)
  }
}

extension Bytes {
  /// The payload of a WebSocket close frame for a normal closure: status 1000.
  static let normalClosure = Bytes([3, 0xE8])
}
