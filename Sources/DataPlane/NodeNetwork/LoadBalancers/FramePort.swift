import EventLoop
import Linux
import NodeNetworkCore

/// Sends and receives the frames of one kind on one link. The loop holds it until `close`.
final class FramePort: EventSource {
  private let loop: EventLoop
  private let socket: FrameSocket
  private let receive: (EthernetFrame) -> Void

  struct Key: Hashable {
    let link: UInt32
    let kind: EthernetFrame.Kind
  }

  /// A flood leaves the loop's other sources their share.
  private static let framesPerIteration = 64

  init(_ key: Key, loop: EventLoop, receive: @escaping (EthernetFrame) -> Void) throws(Errno) {
    (self.loop, self.receive) = (loop, receive)
    socket = try FrameSocket(link: key.link, type: key.kind.rawValue)
    if key.kind == .heartbeat { try socket.join(LoadBalancerHeartbeat.group) }
    try loop.register(socket.rawValue, .readable, self)
  }

  func send(_ frame: EthernetFrame) {
    // Any frame may be lost. If the link stays down, the other nodes notice the silence.
    try? socket.send(frame.bytes)
  }

  func close() { loop.deregister(socket.rawValue) }

  func ready(_ readiness: Epoll.Readiness) {
    do {
      for _ in 0..<Self.framesPerIteration {
        if let frame = EthernetFrame(try socket.receive()) { receive(frame) }
      }
    } catch {
      // Either no frame waits, or the link went down. The socket works again once it is up.
    }
  }
}
