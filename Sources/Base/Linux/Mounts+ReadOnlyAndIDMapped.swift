internal import CLinux

// Safety: the calls only read their strings and keep no pointer.

/// Read-only and ID-mapped mounts; see mount_setattr(2).
extension Mounts {
  /// Opens a file through a detached read-only mount. A program that is executed from it cannot be
  /// overwritten through `/proc/PID/exe`.
  public static func readOnlyView(of path: String) throws(Errno) -> FileDescriptor {
    FileDescriptor(owning: try checkErrno(unsafe clinux_read_only_view(path)))
  }

  /// Creates an ID-mapped bind mount, so that the user namespace sees the same owners as the host.
  public static func bind(
    _ source: String, at target: String, idMappedTo userNamespace: borrowing FileDescriptor,
    isReadOnly: Bool
  ) throws(Errno) {
    try checkErrno(
      unsafe clinux_bind_shifted(source, target, userNamespace.rawValue, isReadOnly ? 1 : 0))
  }
}
