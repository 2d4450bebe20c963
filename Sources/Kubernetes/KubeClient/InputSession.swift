import Base
import Crypto
import EventLoop
import HTTP
import KubeClientCore
import Transport

/// Feeds a container's standard input over a WebSocket, no faster than the container reads.
final class InputSession: ChannelDelegate {
  private var parts: ArraySlice<APIClient.InputPart>
  private var continuation: CheckedContinuation<Void, any Error>?
  private var stream: HTTPConnection?
  private var lastBytes: [UInt8] = []

  /// In `v5.channel.k8s.io` a message's first byte names its stream, and 255 closes one.
  private static let input = Bytes([0])
  private static let endOfInput = Bytes([255, 0])
  /// A close frame with the status 1000 (RFC 6455 §5.5.1).
  private static let normalClosure: [UInt8] = [0x88, 2, 0x03, 0xE8]

  init(_ parts: [APIClient.InputPart], ending continuation: CheckedContinuation<Void, any Error>) {
    precondition(!parts.isEmpty, "the last part closes the input")
    self.parts = parts[...]
    self.continuation = continuation
  }

  func start(_ path: String, route: APIRoute) {
    let upgrade: HeaderFields = [
      "connection": "Upgrade", "upgrade": "websocket", "sec-websocket-version": "13",
      "sec-websocket-key": Bytes(Base64.encode(SecureRandom.bytes(16))),
      "sec-websocket-protocol": "v5.channel.k8s.io",
    ]
    var (status, refusal) = (0, ByteBuffer())
    stream = route.stream(path, fields: upgrade, headTimeout: .seconds(30)) { [self] event in
      switch event {
      case .head(.switchingProtocols, _): stream.take()?.handOver(to: self)
      case .head(let code, _): status = Int(code.rawValue)
      case .body(let bytes): refusal.write(bytes)
      case .end: fail(APIFailure(status: status, body: refusal.take()))
      case .failed(let error): fail(route.failure(error))
      }
    }
  }

  func opened(_ channel: Channel) { send(on: channel) }
  func congestionChanged(_ channel: Channel) { send(on: channel) }
  func peerClosed(_ channel: Channel) { channel.abort() }

  func received(_ bytes: Bytes, on channel: Channel) {
    // No output was asked for, so only a status in JSON comes before the server's last frame. The
    // server then waits for the client to hang up.
    lastBytes = (lastBytes + bytes.array).suffix(Self.normalClosure.count)
    if lastBytes == Self.normalClosure { channel.abort() }
  }

  func closed(_ channel: Channel, because reason: ChannelCloseReason) {
    continuation.take()?.resume()
  }

  private func send(on channel: Channel) {
    do {
      while channel.isOpen, !channel.isCongested, let part = parts.popFirst() {
        var frames = ByteBuffer()
        Self.write(Bytes(joining: [Self.input, try part()]), into: &frames)
        if parts.isEmpty { Self.write(Self.endOfInput, into: &frames) }
        channel.write(&frames)
      }
    } catch {
      fail(error)
      channel.abort()
    }
  }

  private func fail(_ error: any Error) { continuation.take()?.resume(throwing: error) }

  /// Writes a client's binary frame (RFC 6455 §5.2). Its mask is zero: masks protect proxies that
  /// read along, and none does within TLS.
  private static func write(_ payload: Bytes, into frames: inout ByteBuffer) {
    let (finalBinary, masked): (UInt8, UInt8) = (0x82, 0x80)
    frames.write(finalBinary)
    switch payload.count {
    case ..<126: frames.write(masked | UInt8(payload.count))
    case ...0xFFFF:
      frames.write(masked | 126)
      frames.write(bigEndian: UInt16(payload.count))
    default:
      frames.write(masked | 127)
      frames.write(bigEndian: UInt64(payload.count))
    }
    frames.write(bigEndian: UInt32(0))
    frames.write(payload)
  }
}
