internal import CLinux

// Safety: the calls read their texts and bytes, and keep no pointer.

/// Calls that restore the files of an archive. None follows a link at a path's end.
extension Files {
  public static func makeHardLink(_ path: String, to existing: String) throws(Errno) {
    _ = try check(unsafe clinux_hard_link(existing, path))
  }

  /// Sets the times of access and of modification, counted from 1970.
  public static func setTimes(_ path: String, seconds: Int64, nanoseconds: Int64 = 0) throws(Errno)
  {
    _ = try check(unsafe clinux_set_times(path, seconds, nanoseconds))
  }

  /// Makes all that was written to the folder's file system durable, syncfs(2). For thousands of
  /// files this is much cheaper than a sync of each.
  public static func syncFileSystem(of directory: String) throws(Errno) {
    let opened = try open(directory, [.read, .directory])
    _ = try check(clinux_sync_file_system(opened.rawValue))
  }
}
