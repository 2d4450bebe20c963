public import Base
internal import CLinux

// Safety: the calls read names up to their terminating zero, and keep no pointer.

/// A name in an open directory. The name is a sequence of bytes that need not be valid UTF-8.
///
/// The value can be used only while the directory is open. Only `setMode` follows a symbolic link.
public struct RawDirectoryEntry {
  private let directory: Int32
  private let name: [CChar]

  public init(_ name: Bytes, in directory: borrowing FileDescriptor) {
    self.directory = directory.rawValue
    self.name = Self.nullTerminated(name)
  }

  /// Opens a directory below `root` with `O_PATH`. Fails if any component is a symbolic link.
  public static func openDirectory(
    _ path: Bytes, below root: borrowing FileDescriptor
  ) throws(Errno) -> FileDescriptor {
    let noSymbolicLinks: UInt64 = 0x04
    let path = nullTerminated(Bytes(joining: ["./", path, "/"]))
    let flags = noSymbolicLinks | Files.PathConfinement.beneath.rawValue
    return FileDescriptor(
      owning: try checkErrno(unsafe clinux_open_path(root.rawValue, path, flags)))
  }

  /// Returns nil if the name does not exist.
  public func status() throws(Errno) -> FileStatus? {
    var status = clinux_status()
    let outcome = unsafe clinux_status(directory, name, 0, &status)
    if outcome == -Errno.notFound.rawValue { return nil }
    try checkErrno(outcome)
    return FileStatus(status)
  }

  public func open(_ options: OpenOptions) throws(Errno) -> FileDescriptor {
    let flags = options.union(.noFollow).rawValue
    return FileDescriptor(owning: try checkErrno(unsafe clinux_open(directory, name, flags, 0o600)))
  }

  public func linkTarget() throws(Errno) -> Bytes {
    var buffer = [CChar](repeating: 0, count: 4096)
    let count = try checkErrno(unsafe clinux_readlink(directory, name, &buffer, 4096))
    return Bytes(buffer[..<Int(count)].map { UInt8(truncatingIfNeeded: $0) })
  }

  public func makeDirectory() throws(Errno) {
    try checkErrno(unsafe clinux_mkdir(directory, name, 0o700))
  }

  public func makeSymbolicLink(to target: Bytes) throws(Errno) {
    try checkErrno(unsafe clinux_symlink(Self.nullTerminated(target), directory, name))
  }

  public func makeHardLink(to existing: RawDirectoryEntry) throws(Errno) {
    try checkErrno(unsafe clinux_hard_link(existing.path, path))
  }

  public func makeNode(_ kind: Files.NodeKind, major: UInt32 = 0, minor: UInt32 = 0) throws(Errno) {
    try checkErrno(unsafe clinux_make_node(path, kind.rawValue, major, minor))
  }

  /// Removes the file, or the directory and all its contents.
  public func remove() throws(Errno) {
    let isDirectory = try status()?.kind == .directory
    if isDirectory {
      let opened = try open([.read, .directory])
      try DirectoryWalk.visit(opened.procPath + "/.") { entry throws(Errno) in try entry.remove() }
      try opened.close()
    }
    try checkErrno(unsafe clinux_unlink(directory, name, isDirectory ? 1 : 0))
  }

  public func setOwner(user: UInt32, group: UInt32) throws(Errno) {
    try checkErrno(unsafe clinux_set_owner(path, Int64(user), Int64(group)))
  }

  public func setMode(_ mode: UInt32) throws(Errno) {
    try checkErrno(unsafe clinux_chmod(directory, name, mode))
  }

  /// Sets an extended attribute; see xattr(7).
  public func setAttribute(_ attribute: Bytes, to value: Bytes) throws(Errno) {
    let attribute = Self.nullTerminated(attribute)
    try checkErrno(unsafe clinux_set_attribute(path, attribute, value.array, value.count))
  }

  /// Sets the access time and the modification time to a time since the Unix epoch.
  public func setTimes(_ time: Duration) throws(Errno) {
    let (seconds, attoseconds) = time.components
    try checkErrno(unsafe clinux_set_times(path, seconds, attoseconds / 1_000_000_000))
  }

  /// A path for the calls that take no directory descriptor.
  private var path: [CChar] { Array("/proc/self/fd/\(directory)/".utf8CString.dropLast()) + name }

  private static func nullTerminated(_ bytes: Bytes) -> [CChar] {
    bytes.array.map { CChar(truncatingIfNeeded: $0) } + [0]
  }
}
