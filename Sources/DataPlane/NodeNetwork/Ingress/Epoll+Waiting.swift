import Base
import Linux

extension Epoll {
  /// Blocks until the descriptor is readable. Throws `Errno.timedOut` after the timeout.
  static func awaitReadable(_ descriptor: Int32, milliseconds: Int32) throws(Errno) {
    var epoll = try Epoll()
    try epoll.add(descriptor, .readable, data: 0)
    var events: [(data: UInt64, readiness: Epoll.Readiness)] = []
    let deadline = Machine.now() + .milliseconds(milliseconds)
    while events.isEmpty {
      guard Machine.now() < deadline else { throw .timedOut }
      try epoll.wait(milliseconds: milliseconds, into: &events)
    }
  }
}
