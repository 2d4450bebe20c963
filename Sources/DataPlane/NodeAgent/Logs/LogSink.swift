import Base
import HTTP
import NodeAgentCore
import Transport

/// The transport that sends a log to a client. Use it only on the loop's thread.
protocol LogSink {
  var isCongested: Bool { get }
  func send(_ part: Bytes)
  func end()
  /// Aborts the stream, so that the client detects that the log is incomplete.
  func abort()
}

/// Sends a log as the body of a response.
struct HTTPLogSink: LogSink {
  let server: HTTPServer
  let id: HTTPStreamID

  var isCongested: Bool { server.isCongested(id) }
  func send(_ part: Bytes) { server.sendBody(part, isLast: false, on: id) }
  func end() { server.sendBody(Bytes(), isLast: true, on: id) }
  func abort() { server.reset(id, .internalError) }
}

/// Sends a log as the messages of a WebSocket.
final class WebSocketLogSink: LogSink {
  private var codec: WebSocketLogCodec
  private let id: HTTPStreamID
  private weak var handler: LogRequestHandler?
  private var channel: Channel?

  init(_ codec: WebSocketLogCodec, id: HTTPStreamID, handler: LogRequestHandler) {
    self.codec = codec
    self.id = id
    self.handler = handler
  }

  var isCongested: Bool { channel?.isOpen != true || channel?.isCongested == true }
  func send(_ part: Bytes) { channel?.send(codec.encode(part)) }
  func abort() { channel?.abort() }

  func end() {
    channel?.send(WebSocketLogCodec.end)
    channel?.close()
  }
}

extension WebSocketLogSink: ChannelDelegate {
  func opened(_ channel: Channel) { self.channel = channel }

  func received(_ bytes: Bytes, on channel: Channel) {
    let (reply, isLast) = codec.handleClientBytes(bytes)
    channel.send(reply)
    if isLast { channel.close() }
  }

  func peerClosed(_ channel: Channel) { channel.close() }

  func congestionChanged(_ channel: Channel) {
    guard !channel.isCongested else { return channel.pauseReading() }
    channel.resumeReading()
    handler?.sendAvailableData(id)
  }

  func closed(_ channel: Channel, because reason: ChannelCloseReason) {
    self.channel = nil
    handler?.removeStream(id)
  }
}
