import APIServerCore
import Base
import HTTP
import Transport

/// The connection of a watch whose client requested a WebSocket. Use it only on the loop's thread.
final class WatchSocket: ChannelDelegate {
  private var events: WebSocketWatch
  private var reader = WebSocketReader(messageBytesMax: 1 << 16)
  private var channel: Channel?
  private let onWritable: () -> Void
  private let onClosed: () -> Void

  init(_ fields: HeaderFields, onWritable: @escaping () -> Void, onClosed: @escaping () -> Void) {
    (events, self.onWritable, self.onClosed) = (WebSocketWatch(fields), onWritable, onClosed)
  }

  var isCongested: Bool { channel?.isCongested == true }
  var unsentCount: Int { channel?.unsentCount ?? 0 }

  func send(_ part: Bytes, isLast: Bool) {
    for message in events.appendAndTakeMessages(part) { channel?.send(message.encoded) }
    if isLast { close(because: nil) }
  }

  func abort() { channel.take()?.abort() }

  private func close(because error: WebSocketError?) {
    guard let channel = channel.take() else { return }
    channel.send(WebSocketMessage.close(because: error).encoded)
    channel.close()
  }

  func opened(_ channel: Channel) { self.channel = channel }

  func received(_ bytes: Bytes, on channel: Channel) {
    var input = bytes
    do throws(WebSocketError) {
      while self.channel != nil, let message = try reader.nextMessage(from: &input) {
        if message.kind == .close { close(because: nil) }
        // A client that sends pings and does not read must not fill the server's memory.
        if message.kind == .ping, !isCongested {
          channel.send(WebSocketMessage(.pong, message.payload).encoded)
        }
      }
    } catch {
      close(because: error)
    }
  }

  func peerClosed(_ channel: Channel) { self.channel.take()?.close() }

  func congestionChanged(_ channel: Channel) {
    if !channel.isCongested { onWritable() }
  }

  func closed(_ channel: Channel, because reason: ChannelCloseReason) {
    self.channel = nil
    onClosed()
  }
}
