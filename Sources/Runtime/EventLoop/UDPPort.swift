public import Base
public import Linux

/// A UDP socket on a loop. The loop holds it until `close`.
public final class UDPPort: EventSource {
  /// A datagram with its sender, or the reason why a connected socket's peer cannot be reached.
  public typealias ReceiveResult = Result<(bytes: Bytes, peer: SocketAddress), Errno>

  private let loop: EventLoop
  private let socket: DatagramSocket
  private var receive: ((ReceiveResult) -> Void)?

  /// A flood leaves the loop's other sources their share.
  private static let datagramsPerIteration = 64

  public init(
    _ socket: consuming DatagramSocket, loop: EventLoop, receive: @escaping (ReceiveResult) -> Void
  ) throws(Errno) {
    self.loop = loop
    self.socket = socket
    self.receive = receive
    try loop.register(self.socket.rawValue, .readable, self)
  }

  /// Sends at once: nothing is queued.
  public func send(_ bytes: Bytes, to peer: SocketAddress) throws(Errno) {
    try socket.send(bytes, to: peer)
  }

  /// Receives no more; the port is free when the last reference goes.
  public func close() {
    loop.preconditionOnLoop()
    if receive != nil { loop.deregister(socket.rawValue) }
    receive = nil
  }

  public func ready(_ readiness: Epoll.Readiness) {
    for _ in 0..<Self.datagramsPerIteration {
      guard let receive else { return }
      do {
        // Safety: the loop's buffer is used by one source at a time, on the loop's thread.
        guard let (count, peer) = try unsafe socket.receive(into: loop.readBuffer) else { return }
        receive(.success((unsafe Bytes(Array(loop.readBuffer[..<count])), peer)))
      } catch {
        return receive(.failure(error))
      }
    }
  }
}
