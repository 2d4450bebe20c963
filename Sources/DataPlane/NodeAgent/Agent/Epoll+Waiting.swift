import Linux

extension Epoll {
  /// Blocks until one descriptor is ready. Returns nil if the timeout expires first.
  @discardableResult
  static func wait(for interest: Readiness, on descriptor: Int32, milliseconds: Int32)
    throws(Errno) -> Readiness?
  {
    var epoll = try Epoll()
    var events: [(data: UInt64, readiness: Readiness)] = []
    try epoll.add(descriptor, interest, data: 0)
    try epoll.wait(milliseconds: milliseconds, into: &events)
    return events.first?.readiness
  }
}
