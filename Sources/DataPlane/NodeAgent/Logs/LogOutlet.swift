import Base
import HTTP
import NodeAgentCore
import Transport

/// The way by which a log reaches its client. On the loop's thread only.
protocol LogOutlet {
  var isCongested: Bool { get }
  func send(_ part: Bytes)
  func end()
  /// Ends it so that the client sees that the log is cut short.
  func abort()
}

/// Sends a log as the body of a response.
struct LogBody: LogOutlet {
  let server: HTTPServer
  let id: HTTPStreamID

  var isCongested: Bool { server.isCongested(id) }
  func send(_ part: Bytes) { server.sendBody(part, isLast: false, on: id) }
  func end() { server.sendBody(Bytes(), isLast: true, on: id) }
  func abort() { server.reset(id, .internalError) }
}

/// Sends a log as the messages of a WebSocket.
final class LogSocket: LogOutlet {
  private var wire: LogWire
  private let id: HTTPStreamID
  private weak var desk: LogDesk?
  private var channel: Channel?

  init(_ wire: LogWire, id: HTTPStreamID, desk: LogDesk) {
    self.wire = wire
    self.id = id
    self.desk = desk
  }

  var isCongested: Bool { channel?.isOpen != true || channel?.isCongested == true }
  func send(_ part: Bytes) { channel?.send(wire.encode(part)) }
  func abort() { channel?.abort() }

  func end() {
    channel?.send(LogWire.end)
    channel?.close()
  }
}

extension LogSocket: ChannelDelegate {
  func opened(_ channel: Channel) { self.channel = channel }

  func received(_ bytes: Bytes, on channel: Channel) {
    let (reply, isLast) = wire.read(bytes)
    channel.send(reply)
    if isLast { channel.close() }
  }

  func peerClosed(_ channel: Channel) { channel.close() }

  func congestionChanged(_ channel: Channel) {
    guard !channel.isCongested else { return channel.pauseReading() }
    channel.resumeReading()
    desk?.pump(id)
  }

  func closed(_ channel: Channel, because reason: ChannelCloseReason) {
    self.channel = nil
    desk?.forget(id)
  }
}
