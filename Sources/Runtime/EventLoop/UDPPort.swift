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
    var buffer = loop.buffers.take()
    defer { loop.buffers.recycle(&buffer) }
    for _ in 0..<Self.datagramsPerIteration {
      guard let receive else { return }
      do throws(Errno) {
        var sender: SocketAddress?
        buffer.removeAll()
        // Safety: the kernel initializes as many bytes as it reports.
        try unsafe buffer.write(atMost: EventLoop.readBytes) { memory throws(Errno) in
          guard let (count, peer) = try unsafe socket.receive(into: memory) else { return 0 }
          sender = peer
          return count
        }
        guard let sender else { return }
        receive(.success((buffer.copiedBytes, sender)))
      } catch {
        return receive(.failure(error))
      }
    }
  }
}
