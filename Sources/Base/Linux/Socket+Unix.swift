import Base
internal import CLinux

// Safety: the calls only read their strings and keep no pointer.

/// Unix domain stream sockets; see unix(7).
extension Socket {
  /// Listens at a path of any length, and replaces any stale socket file.
  public static func listen(atPath path: String) throws(Errno) -> Socket {
    if Files.exists(path) { try Files.remove(path) }
    return try openUnixSocket(path) { unsafe clinux_unix_listen($0) }
  }

  /// Connects immediately. Throws `notFound` or `connectionRefused` if there is no listener.
  public static func connect(toPath path: String) throws(Errno) -> Socket {
    try openUnixSocket(path) { unsafe clinux_unix_connect($0) }
  }

  /// A socket address holds only 107 bytes, so the directory is referenced through a descriptor.
  private static func openUnixSocket(_ path: String, by call: (String) -> Int32) throws(Errno)
    -> Socket
  {
    let directory = try Files.open(Files.directory(of: path), [.read, .directory])
    let outcome = call("\(directory.procPath)/\(path.split(byte: "/").last ?? "")")
    return Socket(owning: try checkErrno(outcome))
  }

  /// Accepts a pending connection on a socket from `listen(atPath:)`, or returns nil.
  public func acceptUnixConnection() throws(Errno) -> Socket? {
    let outcome = clinux_unix_accept(rawValue)
    if -outcome == Errno.wouldBlock.rawValue { return nil }
    return Socket(owning: try checkErrno(outcome))
  }

  /// Receives a descriptor from the peer (SCM_RIGHTS), and discards the accompanying data.
  public func receiveDescriptor() throws(Errno) -> FileDescriptor {
    FileDescriptor(owning: try checkErrno(clinux_unix_receive_descriptor(rawValue)))
  }
}
