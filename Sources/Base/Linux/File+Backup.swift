internal import CLinux

extension Files {
  /// Removes the file if SIGHUP, SIGINT or SIGTERM terminates this process. Each call replaces the
  /// path of the previous call. Signals that the process ignores or handles do not remove the file.
  public static func removeOnTermination(_ path: String) throws(Errno) {
    // Safety: the call copies the path.
    try checkErrno(unsafe clinux_remove_on_termination(path))
  }
}

extension FileDescriptor {
  /// Returns the ranges of free bytes on the device of this file's file system, ioctl_getfsmap(2).
  public borrowing func freeExtents() throws(Errno) -> [Range<UInt64>] {
    var extents: [Range<UInt64>] = []
    let descriptor = rawValue
    // Safety: the closure runs only during the call, and its context is the array.
    let outcome = unsafe withUnsafeMutablePointer(to: &extents) { list in
      unsafe clinux_free_extents(descriptor, list) { context, offset, count in
        guard let context = unsafe context else { return }
        let extent = offset..<max(offset, offset &+ count)
        unsafe context.assumingMemoryBound(to: [Range<UInt64>].self).pointee.append(extent)
      }
    }
    try checkErrno(outcome)
    return extents
  }
}
