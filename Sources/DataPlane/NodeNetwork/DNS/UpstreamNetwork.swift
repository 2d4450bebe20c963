import Linux

/// The network from which upstreams are asked.
///
/// A node that is a namespace cannot reach a resolver on its host's loopback, so it opens these
/// sockets in the host's network.
final class UpstreamNetwork {
  /// Held open, since a path under /proc ends with its process.
  private let namespace: FileDescriptor?
  private var heldPath: String?

  /// Takes the file of a network namespace, or nil for the process' own.
  init(path: String?) throws(DNSStartError) {
    guard let path else {
      namespace = nil
      return
    }
    do throws(Errno) {
      try Namespaces.within(network: path) {}
      let file = try Files.open(path, .read)
      heldPath = file.procPath
      namespace = consume file
    } catch {
      throw .upstreamNetwork(path: path, error)
    }
  }

  func within(_ openSocket: () throws(Errno) -> Void) throws(Errno) {
    guard let heldPath else { return try openSocket() }
    try Namespaces.within(network: heldPath, openSocket)
  }
}
