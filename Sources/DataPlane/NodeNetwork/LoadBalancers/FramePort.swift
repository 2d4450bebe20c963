import EventLoop
import Linux
import NodeNetworkCore

/// Sends and receives the frames of one kind on one link. The loop holds it until `close`.
final class FramePort: EventSource {
  private let loop: EventLoop
  private let socket: FrameSocket
  private let receive: (Frame) -> Void

  struct Place: Hashable {
    let link: UInt32
    let kind: Frame.Kind
  }

  /// A flood leaves the loop's other sources their share.
  private static let framesPerTurn = 64

  init(_ place: Place, loop: EventLoop, receive: @escaping (Frame) -> Void) throws(Errno) {
    (self.loop, self.receive) = (loop, receive)
    socket = try FrameSocket(link: place.link, type: place.kind.rawValue)
    if place.kind == .beat { try socket.join(Beat.group) }
    try loop.register(socket.rawValue, .readable, self)
  }

  func send(_ frame: Frame) {
    // Any frame may be lost. If the link stays down, the other nodes notice the silence.
    try? socket.send(frame.bytes)
  }

  func close() { loop.deregister(socket.rawValue) }

  func ready(_ readiness: Epoll.Readiness) {
    do {
      for _ in 0..<Self.framesPerTurn {
        if let frame = Frame(try socket.receive()) { receive(frame) }
      }
    } catch {
      // Either no frame waits, or the link went down. The socket works again once it is up.
    }
  }
}
