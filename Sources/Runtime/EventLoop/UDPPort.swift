public import Base
public import Linux

/// A UDP socket on a loop. The loop retains it until `close`.
public final class UDPPort: EventSource {
  /// A datagram with its sender, or the reason why a connected socket's peer cannot be reached.
  public typealias ReceiveResult = Result<(bytes: Bytes, peer: SocketAddress), Errno>

  private let loop: EventLoop
  private let socket: DatagramSocket
  private var receive: ((ReceiveResult) -> Void)?

  /// Limits the work per loop iteration, so that a flood cannot starve other sources.
  private static let datagramsPerIteration = 64

  public init(
    _ socket: consuming DatagramSocket, loop: EventLoop, receive: @escaping (ReceiveResult) -> Void
  ) throws(Errno) {
    self.loop = loop
    self.socket = socket
    self.receive = receive
    try loop.register(self.socket.rawValue, .readable, self)
  }

  /// Sends immediately, without queueing.
  public func send(_ bytes: Bytes, to peer: SocketAddress) throws(Errno) {
    try socket.send(bytes, to: peer)
  }

  /// Stops receiving. The port is freed when the last reference is released.
  public func close() {
    loop.preconditionOnLoop()
    if receive != nil { loop.deregister(socket.rawValue) }
    receive = nil
  }

  public func handleReadiness(_ readiness: Epoll.Readiness) {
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
