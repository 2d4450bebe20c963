import EventLoop
import Linux

/// Opens sockets in the network namespace from which upstream DNS servers are queried.
///
/// A node that runs in a network namespace cannot reach a resolver on the host's loopback. A worker
/// thread therefore stays in the host's namespace and opens the sockets, which needs no privileges
/// after startup.
final class UpstreamSocketFactory {
  private let worker: WorkerPool?

  /// `path` is the file of a network namespace, or nil for the current namespace.
  init(path: String?) throws(DNSStartError) {
    guard let path else {
      worker = nil
      return
    }
    do throws(Errno) {
      let worker = try WorkerPool(threads: 1)
      try worker.runAndWait { () throws(Errno) in try Namespaces.enter(network: path) }
      self.worker = worker
    } catch {
      throw .upstreamNetwork(path: path, error)
    }
  }

  func openDatagramSocket(to server: SocketAddress) throws(Errno) -> DatagramSocket {
    guard let worker else { return try .connect(to: server) }
    return DatagramSocket(
      owning: try worker.runAndWait { () throws(Errno) in
        try DatagramSocket.connect(to: server).releaseDescriptor()
      })
  }

  /// Returns a socket whose connection is in progress.
  func openStreamSocket(to server: SocketAddress) throws(Errno) -> Socket {
    guard let worker else { return try .connect(to: server) }
    return Socket(
      owning: try worker.runAndWait { () throws(Errno) in
        try Socket.connect(to: server).releaseDescriptor()
      })
  }
}
