internal import CLinux

/// Ways in which one program takes another's place.
extension Process {
  /// Makes this process run another program, execv(3), and returns only if that fails. The first
  /// argument is the program's path. Children, the environment and blocked signals stay.
  public static func exec(_ arguments: [String]) -> Errno {
    precondition(!arguments.isEmpty, "a command line names a program")
    // Safety: the kernel copies the texts during the call.
    let outcome = unsafe CStrings(arguments).withPointers {
      unsafe clinux_execute(arguments[0], $0)
    }
    return Errno(rawValue: -outcome)
  }
}

extension ProcessDescriptor {
  /// Returns the socket at which the process `pid`, which this handle names, listens for that
  /// address, or nil if it has none. Both then accept from one queue. It takes the right to trace
  /// the process.
  public func listeningSocket(
    at address: SocketAddress, of pid: Int32
  ) throws(Errno) -> Socket? {
    for name in try Files.list("/proc/\(pid)/fd") {
      guard let number = Int32(name) else { continue }
      let outcome = clinux_pidfd_copy_descriptor(rawValue, number)
      // It was closed meanwhile.
      if -outcome == Errno.badDescriptor.rawValue { continue }
      let socket = Socket(owning: try check(outcome))
      guard clinux_is_listening(socket.rawValue) == 1 else { continue }
      let localAddress = try socket.localAddress()
      let isSameHost =
        localAddress.host == address.host || localAddress.host.isWildcard && address.host.isWildcard
      if isSameHost, localAddress.port == address.port { return socket }
    }
    return nil
  }
}
