import Base
import HTTP
import Transport

/// The WebSocket of a gateway stream. Each message is one JSON request or response.
final class GatewaySocket: ChannelDelegate {
  enum Event {
    case received(Bytes)
    case writable
    case closed
  }

  private var reader: WebSocketReader
  private var channel: Channel?
  private let onEvent: (Event) -> Void

  init(messageBytesMax: Int, onEvent: @escaping (Event) -> Void) {
    reader = WebSocketReader(messageBytesMax: messageBytesMax)
    self.onEvent = onEvent
  }

  var isCongested: Bool { channel?.isCongested == true }

  /// Sends one line of a stream, without its line break.
  func send(line: Bytes) {
    channel?.write(WebSocketMessage(.text, line.prefix(line.count - 1)).encoded)
  }

  func close(because error: WebSocketError? = nil) {
    guard let channel = channel.take() else { return }
    channel.write(WebSocketMessage.close(because: error).encoded)
    channel.close()
    onEvent(.closed)
  }

  func opened(_ channel: Channel) { self.channel = channel }

  func received(_ bytes: Bytes, on channel: Channel) {
    var input = bytes
    do throws(WebSocketError) {
      while self.channel != nil, let message = try reader.nextMessage(from: &input) {
        switch message.kind {
        case .text, .binary: onEvent(.received(message.payload))
        case .close: close()
        case .ping: channel.write(WebSocketMessage(.pong, message.payload).encoded)
        case .pong: break
        }
      }
    } catch {
      close(because: error)
    }
  }

  func peerClosed(_ channel: Channel) { close() }

  /// Stop reading while the output is congested, so that a client that sends requests but reads no
  /// responses cannot exhaust the member's memory.
  func congestionChanged(_ channel: Channel) {
    guard !channel.isCongested else { return channel.pauseReading() }
    channel.resumeReading()
    onEvent(.writable)
  }

  func closed(_ channel: Channel, because reason: ChannelCloseReason) {
    self.channel = nil
    onEvent(.closed)
  }
}
