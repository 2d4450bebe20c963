import Base
internal import CLinux

// Safety: the calls read their texts and keep no pointer.

/// Stream sockets that are named by a file, unix(7).
extension Socket {
  /// Listens at a path of any length, in place of the socket that an earlier listener left there.
  public static func listen(atPath path: String) throws(Errno) -> Socket {
    if Files.exists(path) { try Files.remove(path) }
    return try open(path) { unsafe clinux_unix_listen($0) }
  }

  /// Connects at once; fails with `notFound` or `connectionRefused` where nobody listens.
  public static func connect(toPath path: String) throws(Errno) -> Socket {
    try open(path) { unsafe clinux_unix_connect($0) }
  }

  /// An address holds 107 bytes, so the path's folder is named by a descriptor.
  private static func open(_ path: String, by call: (String) -> Int32) throws(Errno) -> Socket {
    let directory = try Files.open(Files.directory(of: path), [.read, .directory])
    let outcome = call("\(directory.procPath)/\(path.split(byte: "/").last ?? "")")
    return Socket(owning: try check(outcome))
  }

  /// A connection that waits on a socket of `listen(atPath:)`, or nil.
  public func acceptLocal() throws(Errno) -> Socket? {
    let outcome = clinux_unix_accept(rawValue)
    if -outcome == Errno.wouldBlock.rawValue { return nil }
    return Socket(owning: try check(outcome))
  }

  /// Takes the descriptor that the peer has sent (SCM_RIGHTS), and drops the text beside it.
  public func receiveDescriptor() throws(Errno) -> FileDescriptor {
    FileDescriptor(owning: try check(clinux_unix_receive_descriptor(rawValue)))
  }
}
