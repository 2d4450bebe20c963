internal import CLinux

// Safety: the calls read zero-terminated names and retain no pointer.

/// Walks a directory tree that an untrusted process, such as a container, may modify.
///
/// It follows no symbolic link and crosses no mount point, even while the tree changes. Names need
/// not be UTF-8, and the tree may be deeper than the maximum path length.
public enum DirectoryWalk {
  /// A file or directory in the tree. It is valid only inside the closure that receives it.
  public struct Entry {
    public let status: FileStatus
    fileprivate let directory: Int32
    /// The zero-terminated name.
    fileprivate let name: [CChar]

    /// Sets the file's group and adds permission bits. Throws for a symbolic link.
    public func grantAccess(with group: UInt32, adding bits: UInt32) throws(Errno) {
      let withoutLinks: UInt64 = 0x04
      let file = FileDescriptor(
        owning: try checkErrno(unsafe clinux_open_path(directory, name, withoutLinks)))
      // Read the mode again, because the name may refer to another file than when `status` was
      // read.
      let mode = try file.status().mode
      try checkErrno(clinux_set_group(file.rawValue, group))
      try Files.setMode(file.procPath, mode | bits)
      try file.close()
    }

    /// Sets both the user and the group. A symbolic link is not followed.
    public func setOwner(_ id: UInt32) throws(Errno) {
      try checkErrno(unsafe clinux_set_owner(rawPath, Int64(id), Int64(id)))
    }

    var path: String { text(ofCString: rawPath) }

    func remove() throws(Errno) {
      try checkErrno(unsafe clinux_unlink(directory, name, status.kind == .directory ? 1 : 0))
    }

    fileprivate var isMountPoint: Bool { unsafe clinux_is_mount_point(rawPath) == 1 }

    private var rawPath: [CChar] {
      Array("/proc/self/fd/\(directory)/".utf8CString.dropLast()) + name
    }
  }

  /// A directory on the path from the root.
  private struct OpenDirectory {
    let name: [CChar]
    let status: FileStatus
    var unvisited: [[CChar]] = []

    init(_ directory: borrowing FileDescriptor, name: [CChar]) throws(Errno) {
      self.name = name
      status = try directory.status()
      let descriptor = directory.rawValue
      // Safety: the closure runs only during the call, and its context is the array.
      let outcome = unsafe withUnsafeMutablePointer(to: &unvisited) { list in
        unsafe clinux_list(descriptor, ".", list) { context, name in
          guard let context = unsafe context, let name = unsafe name else { return }
          var count = 1
          while unsafe name[count - 1] != 0 { count += 1 }
          let copy = unsafe Array(UnsafeBufferPointer(start: name, count: count))
          unsafe context.assumingMemoryBound(to: [[CChar]].self).pointee.append(copy)
        }
      }
      try checkErrno(outcome)
    }
  }

  /// Visits everything below `root`, each directory after its contents. Files that are deleted
  /// during the walk are skipped. Throws `.wouldBlock` if a directory was moved while the walk was
  /// in it.
  public static func visit(_ root: String, _ body: (Entry) throws(Errno) -> Void) throws(Errno) {
    let options: OpenOptions = [.read, .directory, .noFollow]
    var directory = try Files.open(root, options)
    var level = try OpenDirectory(directory, name: [])
    var above: [OpenDirectory] = []
    while true {
      do throws(Errno) {
        if let name = level.unvisited.popLast() {
          var status = clinux_status()
          try checkErrno(unsafe clinux_status(directory.rawValue, name, 0, &status))
          let entry = Entry(status: FileStatus(status), directory: directory.rawValue, name: name)
          guard entry.status.kind == .directory, !entry.isMountPoint else {
            try body(entry)
            continue
          }
          let inner = FileDescriptor(
            owning: try checkErrno(
              unsafe clinux_open(directory.rawValue, name, options.rawValue, 0)))
          let next = try OpenDirectory(inner, name: name)
          above.append(level)
          level = next
          directory = inner
        } else {
          guard let outer = above.popLast() else { return }
          // Ascending through ".." needs only one open descriptor, regardless of the tree's depth.
          directory = try Files.open("..", in: directory, options)
          let found = try directory.status()
          guard (found.device, found.inode) == (outer.status.device, outer.status.inode) else {
            throw .wouldBlock
          }
          let entry = Entry(status: level.status, directory: directory.rawValue, name: level.name)
          level = outer
          try body(entry)
        }
      } catch {
        guard error == .notFound else { throw error }
      }
    }
  }
}
