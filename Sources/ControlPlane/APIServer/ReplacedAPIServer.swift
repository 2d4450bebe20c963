import Linux

/// An API server on this host that a new one is replacing. The new server accepts from the same
/// sockets before the old one closes them, so no connection fails.
final class ReplacedAPIServer {
  private let pid: Int32
  private let process: ProcessDescriptor

  /// Throws `noProcess` if the process has exited.
  init(pid: Int32) throws(Errno) {
    self.pid = pid
    process = try ProcessDescriptor(pid: pid)
  }

  /// Returns nil if the process does not listen on `address`.
  func listeningSocket(at address: SocketAddress) throws(Errno) -> Socket? {
    try process.listeningSocket(at: address, of: pid)
  }

  /// Signals the process to finish its in-flight requests and exit.
  func terminate() throws(Errno) {
    try process.signal(.terminate)
  }
}

/// A listening socket that is not accepting connections yet.
final class IdleListeningSocket {
  var socket: Socket?
  let host: SocketHost

  init(_ socket: consuming Socket, host: SocketHost) {
    self.socket = consume socket
    self.host = host
  }
}
