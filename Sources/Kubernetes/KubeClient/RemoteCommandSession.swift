public import Base
import Cryptography
import EventLoop
import HTTP
public import JSON
public import KubeClientCore
public import Transport

/// The client of one `exec` or `attach` request, over WebSocket with `v5.channel.k8s.io`.
///
/// Use it only on the loop of its `APIClient`.
public final class RemoteCommandSession: ChannelDelegate {
  /// The first byte of each message.
  public enum Stream: UInt8, Sendable {
    case input, output, error, status, resize
  }

  /// The `Status` object that the server sends last, or nil if the connection closed without one.
  public typealias Outcome = Result<JSONValue?, APIFailure>

  /// Called whenever `isWritable` becomes true.
  public var onWritable: () -> Void = {}
  public var onOutput: (Stream, Bytes) -> Void = { _, _ in }

  private var completion: ((Outcome) -> Void)?
  private var request: HTTPConnection?
  private var channel: Channel?
  private var messages = WebSocketReader(from: .server, messageBytesMax: 32 << 20)
  private var status: JSONValue?

  /// A message that starts with this byte closes the stream that its second byte names.
  private static let closeStream: UInt8 = 255

  /// `completion` is called once.
  public init(_ path: String, client: APIClient, completion: @escaping (Outcome) -> Void) {
    self.completion = completion
    if let refusal = client.writeRefusal {
      client.loop.schedule(after: .zero) { [self] in finish(.failure(refusal)) }
      return
    }
    let upgrade: HeaderFields = [
      "connection": "Upgrade", "upgrade": "websocket", "sec-websocket-version": "13",
      "sec-websocket-key": Bytes(Base64.encode(SecureRandom.bytes(16))),
      "sec-websocket-protocol": "v5.channel.k8s.io",
    ]
    var (code, body) = (0, ByteBuffer())
    request = client.route.stream(path, fields: upgrade, headTimeout: .seconds(30)) {
      [self] event in
      switch event {
      case .head(.switchingProtocols, _): request.take()?.handOver(to: self)
      case .head(let status, _): code = Int(status.rawValue)
      case .body(let bytes): body.write(bytes)
      case .end: finish(.failure(APIFailure(status: code, body: body.take())))
      case .failed(let error): finish(.failure(client.route.notRespondingError(error)))
      }
    }
  }

  /// False until the session is open, and while the container reads slower than the client sends.
  public var isWritable: Bool { channel.map { $0.isOpen && !$0.isCongested } ?? false }

  public func send(_ bytes: Bytes, on stream: Stream) {
    write(WebSocketMessage(.binary, Bytes(joining: [Bytes([stream.rawValue]), bytes])))
  }

  public func closeInput() {
    write(WebSocketMessage(.binary, Bytes([Self.closeStream, Stream.input.rawValue])))
  }

  /// Closes the connection, and completes with this outcome unless the session has completed.
  public func finish(_ outcome: Outcome) {
    completion.take()?(outcome)
    (onWritable, onOutput) = ({}, { _, _ in })
    channel.take()?.abort()
  }

  public func opened(_ channel: Channel) {
    self.channel = channel
    onWritable()
  }

  public func congestionChanged(_ channel: Channel) { if isWritable { onWritable() } }
  public func peerClosed(_ channel: Channel) { finish(.success(status)) }

  public func closed(_ channel: Channel, because reason: ChannelCloseReason) {
    self.channel = nil
    finish(.success(status))
  }

  public func received(_ bytes: Bytes, on channel: Channel) {
    var rest = bytes
    do {
      while completion != nil, let message = try messages.nextMessage(from: &rest) {
        handle(message)
      }
    } catch {
      finish(.failure(APIFailure("the API server sent an invalid WebSocket frame: \(error)")))
    }
  }

  private func handle(_ message: WebSocketMessage) {
    switch message.kind {
    case .ping: write(WebSocketMessage(.pong, message.payload))
    case .pong: break
    case .close: finish(.success(status))
    case .text, .binary:
      guard message.payload.count > 1, let stream = Stream(rawValue: message.payload[0]) else {
        return
      }
      let data = message.payload.dropFirst(1)
      switch stream {
      case .output, .error: onOutput(stream, data)
      case .status: status = try? JSONValue(parsing: data)
      case .input, .resize: break
      }
    }
  }

  private func write(_ message: WebSocketMessage) {
    if let channel, channel.isOpen { channel.write(message.encoded(from: .client)) }
  }
}
