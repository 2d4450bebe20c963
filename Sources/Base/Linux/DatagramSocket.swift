public import Base
internal import CLinux

// Safety: the kernel stays within the given bounds, and retains no pointer.

/// A non-blocking UDP socket. It is closed when this value is destroyed.
public struct DatagramSocket: ~Copyable {
  private let descriptor: FileDescriptor

  /// A server's buffer size, which holds a few thousand small datagrams while its process waits for
  /// a CPU.
  private static let serverBufferBytes: Int32 = 2 << 20

  private init(for address: SocketAddress) throws(Errno) {
    let outcome = clinux_datagram_socket(address.host.isV4 ? 4 : 6)
    descriptor = FileDescriptor(owning: try checkErrno(outcome))
  }

  public init(owning number: Int32) {
    descriptor = FileDescriptor(owning: number)
  }

  public var rawValue: Int32 { descriptor.rawValue }

  /// Returns the descriptor, which the caller must close.
  public consuming func releaseDescriptor() -> Int32 { descriptor.releaseDescriptor() }

  /// Opens a server socket. The address need not be assigned to the host yet (IP_FREEBIND). Another
  /// server may use the same port on the wildcard address, if that server also allows address
  /// reuse.
  public static func bind(to address: SocketAddress) throws(Errno) -> DatagramSocket {
    let socket = try DatagramSocket(for: address)
    try checkErrno(clinux_reuse_address(socket.rawValue))
    try checkErrno(clinux_free_bind(socket.rawValue))
    try checkErrno(clinux_datagram_room(socket.rawValue, serverBufferBytes))
    var system = address.system
    try checkErrno(unsafe clinux_bind(socket.rawValue, &system))
    return socket
  }

  /// Opens a client socket on a random port that the kernel chooses. It receives only from this
  /// peer, and `receive` throws if ICMP reports that the peer is unreachable.
  public static func connect(to address: SocketAddress) throws(Errno) -> DatagramSocket {
    let socket = try DatagramSocket(for: address)
    var system = address.system
    try checkErrno(unsafe clinux_connect(socket.rawValue, &system))
    return socket
  }

  /// Throws `wouldBlock` if the kernel's buffer is full.
  public func send(_ bytes: Bytes, to peer: SocketAddress) throws(Errno) {
    var system = peer.system
    let outcome = unsafe bytes.withUnsafeBytes {
      unsafe clinux_send_to(rawValue, $0.baseAddress, $0.count, &system)
    }
    try checkErrno(outcome)
  }

  /// Receives the next datagram, truncated to the buffer's size. Returns nil if none is pending.
  public func receive(
    into buffer: UnsafeMutableRawBufferPointer
  ) throws(Errno) -> (count: Int, peer: SocketAddress)? {
    var peer = clinux_address()
    let outcome = unsafe clinux_receive_from(rawValue, buffer.baseAddress, buffer.count, &peer)
    if -outcome == Errno.wouldBlock.rawValue { return nil }
    return (Int(try checkErrno(outcome)), SocketAddress(peer))
  }
}
