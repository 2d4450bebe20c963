internal import CLinux

// Safety: the calls read their strings and bytes, and retain no pointer.

/// Calls that restore the files of an archive. None follows a link in the last path component.
extension Files {
  public static func makeHardLink(_ path: String, to existing: String) throws(Errno) {
    try checkErrno(unsafe clinux_hard_link(existing, path))
  }

  /// Sets the access and modification times, as the time since 1970.
  public static func setTimes(_ path: String, seconds: Int64, nanoseconds: Int64 = 0) throws(Errno)
  {
    try checkErrno(unsafe clinux_set_times(path, seconds, nanoseconds))
  }

  /// Makes all writes to the directory's file system durable, syncfs(2). For thousands of files,
  /// this is much cheaper than syncing each.
  public static func syncFileSystem(of directory: String) throws(Errno) {
    let opened = try open(directory, [.read, .directory])
    try checkErrno(clinux_sync_file_system(opened.rawValue))
  }
}
