import EventLoop
import Linux
import NodeNetworkCore

/// Sends and receives frames of one kind on one link. The loop retains it until `close` is called.
final class EthernetFrameSocket: EventSource {
  private let loop: EventLoop
  private let socket: EthernetSocket
  private let receive: (EthernetFrame) -> Void

  struct Key: Hashable {
    let link: UInt32
    let kind: EthernetFrame.Kind
  }

  /// The maximum number of frames to read in one loop iteration, so that a flood of frames cannot
  /// starve other event sources.
  private static let framesPerIteration = 64

  init(_ key: Key, loop: EventLoop, receive: @escaping (EthernetFrame) -> Void) throws(Errno) {
    (self.loop, self.receive) = (loop, receive)
    socket = try EthernetSocket(link: key.link, type: key.kind.rawValue)
    if key.kind == .heartbeat { try socket.joinMulticastGroup(LoadBalancerHeartbeat.group) }
    try loop.register(socket.rawValue, .readable, self)
  }

  func send(_ frame: EthernetFrame) {
    // Frames may be lost anyway. If the link stays down, other nodes detect the missing heartbeats.
    try? socket.send(frame.bytes)
  }

  func close() { loop.deregister(socket.rawValue) }

  func handleReadiness(_ readiness: Epoll.Readiness) {
    do {
      for _ in 0..<Self.framesPerIteration {
        if let frame = EthernetFrame(try socket.receive()) { receive(frame) }
      }
    } catch {
      // Either no frame is pending, or the link is down. The socket works again when the link is
      // up.
    }
  }
}
