internal import CLinux

/// Support for replacing one running program with another.
extension Process {
  /// Replaces this process with another program (execv(3)), and returns only on failure. The first
  /// argument is the program's path. Children, the environment and blocked signals are preserved.
  public static func exec(_ arguments: [String]) -> Errno {
    precondition(!arguments.isEmpty, "a command line names a program")
    // Safety: the kernel copies the strings during the call.
    let outcome = unsafe CStringArray(arguments).withPointers {
      unsafe clinux_execute(arguments[0], $0)
    }
    return Errno(rawValue: -outcome)
  }
}

extension ProcessDescriptor {
  /// Returns a duplicate of the socket on which the process listens for `address`, or nil if it has
  /// none. `pid` must be the process of this descriptor. Both processes then accept from one queue.
  /// Requires ptrace permission.
  public func listeningSocket(at address: SocketAddress, of pid: Int32) throws(Errno) -> Socket? {
    for name in try Files.list("/proc/\(pid)/fd") {
      guard let number = Int32(name) else { continue }
      let outcome = clinux_pidfd_copy_descriptor(rawValue, number)
      // The descriptor was closed after the directory was listed.
      if -outcome == Errno.badDescriptor.rawValue { continue }
      let socket = Socket(owning: try checkErrno(outcome))
      guard clinux_is_listening(socket.rawValue) == 1 else { continue }
      let localAddress = try socket.localAddress()
      let isSameHost =
        localAddress.host == address.host || localAddress.host.isWildcard && address.host.isWildcard
      if isSameHost, localAddress.port == address.port { return socket }
    }
    return nil
  }
}
