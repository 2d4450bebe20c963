internal import CLinux

// Safety: the calls read their texts and keep no pointer.

/// Mounts that show files otherwise than they are, mount_setattr(2).
extension Mounts {
  /// Names a file through a read-only mount that is attached nowhere. A program that is executed
  /// from it cannot be overwritten by way of `/proc/PID/exe`.
  public static func readOnlyView(of path: String) throws(Errno) -> FileDescriptor {
    FileDescriptor(owning: try check(unsafe clinux_read_only_view(path)))
  }

  /// Binds a file or directory, so that a user namespace sees the owners that the host sees.
  public static func bind(
    _ source: String, at target: String, idMappedTo userNamespace: borrowing FileDescriptor,
    isReadOnly: Bool
  ) throws(Errno) {
    _ = try check(
      unsafe clinux_bind_shifted(source, target, userNamespace.rawValue, isReadOnly ? 1 : 0))
  }
}
