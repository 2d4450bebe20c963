public import Base
internal import CLinux

// Safety: the calls read their texts and keep no pointer.

/// Owners, special files, and paths that others control.
extension Files {
  /// Nil keeps the user or the group. A link is changed itself, not what it leads to.
  public static func setOwner(_ path: String, user: UInt32?, group: UInt32?) throws(Errno) {
    let (user, group) = (user.map { Int64($0) } ?? -1, group.map { Int64($0) } ?? -1)
    _ = try check(unsafe clinux_set_owner(path, user, group))
  }

  /// The kinds of file that mknod(2) makes, by their bits in a mode.
  public enum NodeKind: UInt32, Sendable {
    case fifo = 0o010000
    case characterDevice = 0o020000
    case blockDevice = 0o060000
  }

  public static func makeNode(
    _ path: String, _ kind: NodeKind, mode: UInt32 = 0o600, major: UInt32 = 0, minor: UInt32 = 0
  ) throws(Errno) {
    _ = try check(unsafe clinux_make_node(path, kind.rawValue | mode, major, minor))
  }

  /// Tells the file system that the folders which will be made in this one are unrelated, so that
  /// it places them apart (the attribute `T` of chattr(1)). It is a hint, and only ext4 takes it.
  public static func spreadDirectories(in path: String) {
    unsafe clinux_spread_folders(path)
  }

  /// Makes an executable file in memory that nobody can change any more, memfd_create(2).
  public static func seal(_ contents: Bytes, named name: String) throws(Errno) -> FileDescriptor {
    let file = FileDescriptor(owning: try check(unsafe clinux_memory_file(name, 1)))
    try file.write(contents)
    _ = try check(clinux_seal(file.rawValue))
    return file
  }

  /// Creates an empty file in memory, memfd_create(2).
  public static func inMemory(named name: String) throws(Errno) -> FileDescriptor {
    FileDescriptor(owning: try check(unsafe clinux_memory_file(name, 0)))
  }

  /// How a path is kept within a folder, by the `RESOLVE_` flags of openat2(2).
  public enum Confinement: UInt64, Sendable {
    /// A link or a `..` that leads out of the folder is an error.
    case beneath = 0x08
    /// The folder is taken for the root, as a container takes it.
    case asRoot = 0x10
  }

  /// Finds a path whose links somebody else may have made. The answer only names the file
  /// (`O_PATH`): open or mount its `procPath` to use it.
  public static func locate(
    _ path: String, in directory: borrowing FileDescriptor, _ confinement: Confinement
  ) throws(Errno) -> FileDescriptor {
    FileDescriptor(
      owning: try check(unsafe clinux_open_path(directory.rawValue, path, confinement.rawValue)))
  }
}

extension FileDescriptor {
  /// A path that leads this process to the very same file, as long as the descriptor is open.
  public var procPath: String { "/proc/self/fd/\(rawValue)" }
}

extension Files {
  /// Returns the error if a file's file system is read-only or has failed. Nothing is written.
  /// After an error, ext4 rejects writes although its mount options may still say `rw`.
  public static func writeFailure(ofExisting path: String) -> Errno? {
    do throws(Errno) {
      _ = try open(path, .write)
      return nil
    } catch {
      return error == .readOnly || error == .inputOutput ? error : nil
    }
  }
}
