public import Base
internal import CLinux

/// How a file is opened; every descriptor is closed on exec.
public struct OpenOptions: OptionSet, Sendable {
  public let rawValue: Int32

  public init(rawValue: Int32) {
    self.rawValue = rawValue
  }

  public static let read = OpenOptions(rawValue: 1)
  public static let write = OpenOptions(rawValue: 2)
  public static let create = OpenOptions(rawValue: 4)
  public static let truncate = OpenOptions(rawValue: 8)
  public static let append = OpenOptions(rawValue: 16)
  /// With `create`, fails if the file exists.
  public static let exclusive = OpenOptions(rawValue: 32)
  public static let directory = OpenOptions(rawValue: 64)
  public static let nonblocking = OpenOptions(rawValue: 128)
  public static let noFollow = OpenOptions(rawValue: 256)
  /// Bypasses the page cache. Use the descriptor with `readDirect` and `writeDirect`.
  public static let direct = OpenOptions(rawValue: 512)
}

/// The metadata of a file, stat(2).
public struct FileStatus: Hashable, Sendable {
  /// The kinds of file, by their bits in a mode (inode(7)).
  public enum Kind: UInt32, Sendable {
    case file = 0o100000
    case directory = 0o040000
    case link = 0o120000
    case socket = 0o140000
    case characterDevice = 0o020000
    case blockDevice = 0o060000
    case other = 0
  }

  public let kind: Kind
  /// Permission bits, 0...0o7777.
  public let mode: UInt32
  public let owner: UInt32
  public let group: UInt32
  public let linkCount: UInt64
  public let device: UInt64
  public let inode: UInt64
  /// The size in bytes.
  public let size: UInt64
  public let allocatedBytes: UInt64
  /// The modification time, in nanoseconds since 1970.
  public let modifiedNanoseconds: Int64

  init(_ status: clinux_status) {
    kind = Kind(rawValue: status.kind) ?? .other
    mode = status.mode
    owner = status.uid
    group = status.gid
    linkCount = status.links
    device = status.device
    inode = status.inode
    size = status.size
    allocatedBytes = status.allocated_bytes
    modifiedNanoseconds = status.modified_nanoseconds
  }
}

/// The total and available space of a file system.
public struct FileSystemSpace: Hashable, Sendable {
  public let totalBytes: UInt64
  /// The bytes available to unprivileged processes.
  public let availableBytes: UInt64
  /// The inode counts. Both are zero on a file system that allocates inodes dynamically, such as
  /// btrfs.
  public let totalInodes: UInt64
  public let freeInodes: UInt64
  /// The magic number that statfs(2) lists: 0x63677270 is cgroup v2, 0x01021994 tmpfs.
  public let fileSystem: UInt64
}

/// File operations by path. A path is relative to `directory` if one is given, and otherwise to the
/// working directory.
public enum Files {
  public static func open(
    _ path: String, _ options: OpenOptions, mode: UInt32 = 0o600
  ) throws(Errno) -> FileDescriptor {
    // Safety: the call reads the path's bytes up to their zero.
    let outcome = unsafe clinux_open(clinux_at_cwd, path, options.rawValue, mode)
    return FileDescriptor(owning: try checkErrno(outcome))
  }

  public static func open(
    _ path: String, in directory: borrowing FileDescriptor, _ options: OpenOptions,
    mode: UInt32 = 0o600
  ) throws(Errno) -> FileDescriptor {
    let outcome = unsafe clinux_open(directory.rawValue, path, options.rawValue, mode)
    return FileDescriptor(owning: try checkErrno(outcome))
  }

  public static func read(_ path: String) throws(Errno) -> Bytes {
    try open(path, .read).readToEnd()
  }

  /// Replaces a file atomically and durably: it writes and syncs a temporary file, renames it over
  /// the target, and syncs the directory.
  public static func replace(_ path: String, with bytes: Bytes, mode: UInt32 = 0o600) throws(Errno)
  {
    let temporaryPath = path + ".new"
    let file = try open(temporaryPath, [.write, .create, .truncate], mode: mode)
    // Set the mode explicitly, because the umask may have removed the permissions of other users.
    if mode & 0o077 != 0 { try setMode(temporaryPath, mode) }
    try file.write(bytes)
    try file.sync()
    try file.close()
    try rename(temporaryPath, to: path)
    try syncDirectory(directory(of: path))
  }

  public static func rename(_ source: String, to target: String) throws(Errno) {
    try checkErrno(unsafe clinux_rename(clinux_at_cwd, source, target))
  }

  public static func rename(
    _ source: String, to target: String, in directory: borrowing FileDescriptor
  ) throws(Errno) {
    try checkErrno(unsafe clinux_rename(directory.rawValue, source, target))
  }

  public static func remove(_ path: String, in directory: borrowing FileDescriptor) throws(Errno) {
    try checkErrno(unsafe clinux_unlink(directory.rawValue, path, 0))
  }

  public static func makeDirectory(
    _ path: String, in directory: borrowing FileDescriptor, mode: UInt32 = 0o700
  ) throws(Errno) {
    try checkErrno(unsafe clinux_mkdir(directory.rawValue, path, mode))
  }

  public static func remove(_ path: String) throws(Errno) {
    try checkErrno(unsafe clinux_unlink(clinux_at_cwd, path, 0))
  }

  public static func removeDirectory(_ path: String) throws(Errno) {
    try checkErrno(unsafe clinux_unlink(clinux_at_cwd, path, 1))
  }

  /// Removes a file or a directory recursively. Links are removed, not followed. A missing path is
  /// not an error.
  public static func removeTree(_ path: String) throws(Errno) {
    do {
      guard try status(path, followLinks: false).kind == .directory else { return try remove(path) }
      for name in try list(path) { try removeTree(path + "/" + name) }
      try removeDirectory(path)
    } catch {
      guard error == .notFound else { throw error }
    }
  }

  public static func makeDirectory(_ path: String, mode: UInt32 = 0o700) throws(Errno) {
    try checkErrno(unsafe clinux_mkdir(clinux_at_cwd, path, mode))
  }

  /// Creates the directory and its parents. It is no error if they exist.
  public static func makeDirectories(_ path: String, mode: UInt32 = 0o700) throws(Errno) {
    do { try makeDirectory(path, mode: mode) } catch .exists {
      guard try status(path).kind == .directory else { throw .notDirectory }
    } catch .notFound {
      let parent = directory(of: path)
      guard parent != path else { throw .notFound }
      try makeDirectories(parent, mode: mode)
      // The directory exists now if `path` ends in a slash, or if another process created it.
      do { try makeDirectory(path, mode: mode) } catch {
        guard error == .exists else { throw error }
      }
    }
  }

  /// Returns the sorted names in a directory, without `.` and `..`.
  public static func list(_ path: String) throws(Errno) -> [String] {
    try entryNames(clinux_at_cwd, path)
  }

  /// Returns the sorted names in a directory whose path is relative to another directory.
  public static func list(_ path: String, in directory: borrowing FileDescriptor) throws(Errno)
    -> [String]
  {
    try entryNames(directory.rawValue, path)
  }

  public static func status(_ path: String, followLinks: Bool = true) throws(Errno) -> FileStatus {
    var status = clinux_status()
    try checkErrno(unsafe clinux_status(clinux_at_cwd, path, followLinks ? 1 : 0, &status))
    return FileStatus(status)
  }

  /// Returns whether the path exists. It is also false if a parent directory cannot be searched.
  public static func exists(_ path: String) -> Bool {
    var status = clinux_status()
    return unsafe clinux_status(clinux_at_cwd, path, 1, &status) == 0
  }

  public static func fileSystemSpace(_ path: String) throws(Errno) -> FileSystemSpace {
    var space = clinux_space()
    try checkErrno(unsafe clinux_space(path, &space))
    return FileSystemSpace(
      totalBytes: space.total_bytes, availableBytes: space.available_bytes,
      totalInodes: space.total_inodes, freeInodes: space.free_inodes,
      fileSystem: space.filesystem)
  }

  public static func setMode(_ path: String, _ mode: UInt32) throws(Errno) {
    try checkErrno(unsafe clinux_chmod(clinux_at_cwd, path, mode))
  }

  public static func makeSymbolicLink(_ path: String, to target: String) throws(Errno) {
    try checkErrno(unsafe clinux_symlink(target, clinux_at_cwd, path))
  }

  public static func linkTarget(_ path: String) throws(Errno) -> String {
    var buffer = [CChar](repeating: 0, count: 4097)
    // Safety: the call writes at most 4096 bytes; the last stays zero.
    try checkErrno(unsafe clinux_readlink(clinux_at_cwd, path, &buffer, 4096))
    return text(ofCString: buffer)
  }

  /// Makes the entries that were created, renamed or removed in the directory durable.
  public static func syncDirectory(_ path: String) throws(Errno) {
    try open(path, [.read, .directory]).sync()
  }

  /// Returns the directory part of a path, or `.` if it has none.
  public static func directory(of path: String) -> String {
    guard let parent = path.split(atLast: "/")?.before else { return "." }
    return parent.isEmpty ? "/" : String(parent)
  }

  private static func entryNames(_ directory: Int32, _ path: String) throws(Errno) -> [String] {
    var names: [String] = []
    // Safety: `visit` runs only during the call, and the context is the local array.
    let outcome = unsafe withUnsafeMutablePointer(to: &names) { list in
      unsafe clinux_list(directory, path, list) { context, name in
        guard let context = unsafe context, let name = unsafe name else { return }
        let list = unsafe context.assumingMemoryBound(to: [String].self)
        unsafe list.pointee.append(String(cString: name))
      }
    }
    try checkErrno(outcome)
    return names.sorted()
  }
}
