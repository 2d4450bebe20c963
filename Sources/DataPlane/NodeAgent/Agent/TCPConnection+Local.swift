import EventLoop
import Linux

extension TCPConnection {
  /// Takes ownership of a connected Unix socket, whose peer has no address.
  convenience init(
    local socket: consuming Socket, loop: EventLoop, delegate: any TCPConnectionDelegate
  ) throws(Errno) {
    try self.init(socket, peer: SocketAddress(.anyV4, port: 0), loop: loop, delegate: delegate)
    drainsInputOnClose = true
  }
}
