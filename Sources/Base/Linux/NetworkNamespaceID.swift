internal import Glibc

/// Identifies a network namespace until the next reboot.
public enum NetworkNamespaceID {
  /// The kernel's `SO_NETNS_COOKIE`.
  private static let cookieOption: Int32 = 71

  /// Returns the ID of the calling thread's namespace. Before Linux 5.14, this is its inode number,
  /// which a later namespace can reuse.
  public static func current() throws(Errno) -> UInt64 {
    let socket = try NetlinkSocket(.route)
    var cookie: UInt64 = 0
    var size = socklen_t(MemoryLayout<UInt64>.size)
    // Safety: the kernel writes at most `size` bytes.
    let outcome = unsafe getsockopt(socket.rawValue, SOL_SOCKET, cookieOption, &cookie, &size)
    _ = consume socket
    return outcome == 0 ? cookie : try Files.status("/proc/thread-self/ns/net").inode
  }
}
