public import Base
internal import CLinux

// Safety: the calls read their strings and retain no pointer.

/// File ownership, special files, and untrusted paths.
extension Files {
  /// Sets the owner. Nil leaves the user or the group unchanged. A symbolic link is not followed.
  public static func setOwner(_ path: String, user: UInt32?, group: UInt32?) throws(Errno) {
    let (user, group) = (user.map { Int64($0) } ?? -1, group.map { Int64($0) } ?? -1)
    try checkErrno(unsafe clinux_set_owner(path, user, group))
  }

  /// The file types that mknod(2) creates, by their mode bits.
  public enum NodeKind: UInt32, Sendable {
    case fifo = 0o010000
    case characterDevice = 0o020000
    case blockDevice = 0o060000
  }

  public static func makeNode(
    _ path: String, _ kind: NodeKind, mode: UInt32 = 0o600, major: UInt32 = 0, minor: UInt32 = 0
  ) throws(Errno) {
    try checkErrno(unsafe clinux_make_node(path, kind.rawValue | mode, major, minor))
  }

  /// Tells the file system that future subdirectories of this directory are unrelated, so that it
  /// allocates them apart (the attribute `T` of chattr(1)). It is a hint that only ext4 uses.
  public static func setExt4TopDirectoryFlag(in path: String) {
    unsafe clinux_spread_directories(path)
  }

  /// Creates a sealed, immutable executable file in memory, memfd_create(2).
  public static func makeSealedExecutable(_ contents: Bytes, named name: String) throws(Errno)
    -> FileDescriptor
  {
    let file = FileDescriptor(owning: try checkErrno(unsafe clinux_memory_file(name, 1)))
    try file.write(contents)
    try checkErrno(clinux_seal(file.rawValue))
    return file
  }

  /// Creates an empty file in memory, memfd_create(2).
  public static func makeMemoryFile(named name: String) throws(Errno) -> FileDescriptor {
    FileDescriptor(owning: try checkErrno(unsafe clinux_memory_file(name, 0)))
  }

  /// How a path is confined to a directory, by the `RESOLVE_` flags of openat2(2).
  public enum PathConfinement: UInt64, Sendable {
    /// A link or a `..` that leads out of the directory is an error.
    case beneath = 0x08
    /// The directory is treated as the root, as in a container.
    case asRoot = 0x10
  }

  /// Resolves a path that may contain untrusted links. The result is an `O_PATH` descriptor: open
  /// or mount its `procPath` to use the file.
  public static func resolvePath(
    _ path: String, in directory: borrowing FileDescriptor, _ confinement: PathConfinement
  ) throws(Errno) -> FileDescriptor {
    let outcome = unsafe clinux_open_path(directory.rawValue, path, confinement.rawValue)
    return FileDescriptor(owning: try checkErrno(outcome))
  }

  /// Returns the error if a file's file system is read-only or has failed. Nothing is written.
  /// After an error, ext4 rejects writes although its mount options may still say `rw`.
  public static func openForWritingError(ofExisting path: String) -> Errno? {
    do throws(Errno) {
      _ = try open(path, .write)
      return nil
    } catch {
      return error == .readOnly || error == .inputOutput ? error : nil
    }
  }
}

extension FileDescriptor {
  /// A path by which this process reaches exactly this file, as long as the descriptor is open.
  public var procPath: String { "/proc/self/fd/\(rawValue)" }
}
