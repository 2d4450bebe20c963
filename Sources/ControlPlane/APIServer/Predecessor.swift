import Linux

/// An API server on this host that makes way for a new one. The new one accepts from the same
/// sockets before the old one lets go of them, so no connection is refused.
final class Predecessor {
  private let pid: Int32
  private let process: ProcessDescriptor

  /// Fails with `noProcess` where it has ended.
  init(pid: Int32) throws(Errno) {
    self.pid = pid
    process = try ProcessDescriptor(pid: pid)
  }

  /// Returns nil where it does not listen there.
  func socket(at address: SocketAddress) throws(Errno) -> Socket? {
    try process.listeningSocket(at: address, of: pid)
  }

  /// Has it answer what it has begun, and end.
  func terminate() throws(Errno) {
    try process.signal(.terminate)
  }
}

/// A listening socket from which nothing is accepted yet.
final class WaitingSocket {
  var socket: Socket?
  let host: SocketHost

  init(_ socket: consuming Socket, host: SocketHost) {
    self.socket = consume socket
    self.host = host
  }
}
