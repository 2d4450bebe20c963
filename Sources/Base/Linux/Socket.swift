internal import CLinux

/// A non-blocking stream socket. It is closed when this value is destroyed.
public struct Socket: ~Copyable {
  public let descriptor: FileDescriptor

  /// Takes ownership of a non-blocking socket, such as one inherited from the parent process.
  public init(owning number: Int32) {
    descriptor = FileDescriptor(owning: number)
  }

  public var rawValue: Int32 { descriptor.rawValue }

  /// Returns the descriptor, which the caller must close.
  public consuming func releaseDescriptor() -> Int32 { descriptor.releaseDescriptor() }

  /// A listening socket. Port 0 lets the kernel choose: see `localAddress`.
  ///
  /// A wildcard address, `0.0.0.0` or `::`, accepts both families, as in Go's servers, and clients
  /// appear with the address of their own family. `.addressFamilyOnly` accepts only the family of
  /// the address. With `bindsFreely`, the host need not have the address yet (IP_FREEBIND).
  public static func listen(
    on address: SocketAddress, families: ListeningFamilies = .both, backlog: Int32 = 1024,
    bindsFreely: Bool = false
  ) throws(Errno) -> Socket {
    guard families == .both, address.host.isWildcard else {
      return try listen(at: address, isV6Only: true, bindsFreely: bindsFreely, backlog)
    }
    do {
      return try listen(at: SocketAddress(.anyV6, port: address.port), isV6Only: false, backlog)
    } catch {
      // The kernel has no IPv6.
      guard error == .familyUnsupported || error == .addressUnavailable else { throw error }
      return try listen(at: SocketAddress(.anyV4, port: address.port), isV6Only: true, backlog)
    }
  }

  private static func listen(
    at address: SocketAddress, isV6Only: Bool, bindsFreely: Bool = false, _ backlog: Int32
  ) throws(Errno) -> Socket {
    let socket = try open(for: address)
    // Otherwise, a restarted server must wait for the TIME_WAIT of its old connections.
    try checkErrno(clinux_reuse_address(socket.rawValue))
    if bindsFreely { try checkErrno(clinux_free_bind(socket.rawValue)) }
    if case .v6 = address.host {
      try checkErrno(clinux_v6_only(socket.rawValue, isV6Only ? 1 : 0))
    }
    var system = address.system
    try checkErrno(unsafe clinux_bind(socket.rawValue, &system))
    try checkErrno(clinux_listen(socket.rawValue, backlog))
    return socket
  }

  /// Starts to connect. The socket becomes writable on completion, and `throwPendingError` reports
  /// the result.
  public static func connect(to address: SocketAddress) throws(Errno) -> Socket {
    let socket = try open(for: address)
    try checkErrno(clinux_no_delay(socket.rawValue))
    var system = address.system
    let outcome = unsafe clinux_connect(socket.rawValue, &system)
    if -outcome != Errno.inProgress.rawValue { try checkErrno(outcome) }
    return socket
  }

  public func accept() throws(Errno) -> AcceptedSocket? {
    var peer = clinux_address()
    let outcome = unsafe clinux_accept(rawValue, &peer)
    if -outcome == Errno.wouldBlock.rawValue { return nil }
    let socket = Socket(owning: try checkErrno(outcome))
    // A Unix socket has no address family that `peer` can hold, and no TCP_NODELAY option.
    if peer.family != 0 { try checkErrno(clinux_no_delay(socket.rawValue)) }
    return AcceptedSocket(socket: socket, peer: SocketAddress(peer))
  }

  public func localAddress() throws(Errno) -> SocketAddress {
    var system = clinux_address()
    try checkErrno(unsafe clinux_local_address(rawValue, &system))
    return SocketAddress(system)
  }

  public func peerAddress() throws(Errno) -> SocketAddress {
    var system = clinux_address()
    try checkErrno(unsafe clinux_peer_address(rawValue, &system))
    return SocketAddress(system)
  }

  /// Throws and clears the socket's pending error (SO_ERROR), if any.
  public func throwPendingError() throws(Errno) {
    try checkErrno(clinux_socket_error(rawValue))
  }

  /// Enables TCP keep-alive probes, which detect an unreachable peer.
  public func setKeepAlive(
    idleSeconds: Int32, intervalSeconds: Int32, probes: Int32
  ) throws(Errno) {
    try checkErrno(clinux_keep_alive(rawValue, idleSeconds, intervalSeconds, probes))
  }

  /// Returns the amount of output that the peer has not yet acknowledged.
  public func outputQueueSize() throws(Errno) -> OutputQueueSize {
    var unacknowledged: Int32 = 0
    var unsent: Int32 = 0
    try checkErrno(unsafe clinux_output_queue(rawValue, &unacknowledged, &unsent))
    return OutputQueueSize(unacknowledged: Int(unacknowledged), unsent: Int(unsent))
  }

  /// Sends FIN. The peer sees the end of the stream after the data already written.
  public func shutdownWrite() throws(Errno) {
    try checkErrno(clinux_shutdown_write(rawValue))
  }

  /// Returns the number of bytes sent, or nil if the kernel's buffer is full.
  public func send(_ bytes: UnsafeRawBufferPointer) throws(Errno) -> Int? {
    // Safety: the kernel reads within the buffer's bounds during the call.
    let outcome = unsafe clinux_send(rawValue, bytes.baseAddress, bytes.count)
    if -outcome == Int64(Errno.wouldBlock.rawValue) { return nil }
    return Int(try checkErrno(outcome))
  }

  /// Returns the number of bytes received, 0 at the end of the stream, or nil if no data is
  /// available.
  public func receive(into bytes: UnsafeMutableRawBufferPointer) throws(Errno) -> Int? {
    // Safety: the kernel writes within the buffer's bounds during the call.
    let outcome = unsafe clinux_receive(rawValue, bytes.baseAddress, bytes.count)
    if -outcome == Int64(Errno.wouldBlock.rawValue) { return nil }
    return Int(try checkErrno(outcome))
  }

  private static func open(for address: SocketAddress) throws(Errno) -> Socket {
    Socket(owning: try checkErrno(clinux_socket(address.host.isV4 ? 4 : 6)))
  }
}

/// How many bytes of a socket's output the kernel still holds.
public struct OutputQueueSize: Hashable, Sendable {
  /// All bytes that the peer has not acknowledged, including unsent bytes.
  public let unacknowledged: Int
  public let unsent: Int

  public init(unacknowledged: Int, unsent: Int) {
    self.unacknowledged = unacknowledged
    self.unsent = unsent
  }
}

/// The address families whose clients a listener on a wildcard address accepts.
public enum ListeningFamilies: Hashable, Sendable {
  case both
  case addressFamilyOnly
}

/// An accepted connection and the address of its peer.
public struct AcceptedSocket: ~Copyable {
  public var socket: Socket
  public let peer: SocketAddress

  public consuming func takeSocket() -> Socket { socket }
}
