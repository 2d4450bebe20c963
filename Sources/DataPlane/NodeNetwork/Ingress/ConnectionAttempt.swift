import Base
import Linux

/// A TCP connection that is started without waiting, and is closed when the attempt is released.
final class ConnectionAttempt {
  let endpoint: IPEndpoint
  private var socket: Socket?
  private var error: Errno?

  init(_ endpoint: IPEndpoint) {
    self.endpoint = endpoint
    do { socket = try Socket.connect(to: SocketAddress(endpoint)) } catch { self.error = error }
  }

  /// The reason that the connection is not established yet, or nil if it is established.
  var failure: String? {
    do throws(Errno) {
      if let error { throw error }
      try socket?.throwPendingError()
      guard (try? socket?.peerAddress()) != nil else { throw .timedOut }
      return nil
    } catch {
      return error.description.lowercased()
    }
  }
}
