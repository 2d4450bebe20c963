internal import CLinux

// Safety: the calls only read their strings and keep no pointer.

/// The mounts of the caller's mount namespace, mount(2).
public enum Mounts {
  /// The kernel's `MS_` flags.
  public struct Flags: OptionSet, Sendable {
    public let rawValue: UInt64

    public init(rawValue: UInt64) {
      self.rawValue = rawValue
    }

    public static let readOnly = Flags(rawValue: 1)
    public static let noSetUID = Flags(rawValue: 2)
    public static let noDevices = Flags(rawValue: 4)
    public static let noExec = Flags(rawValue: 8)
    public static let remount = Flags(rawValue: 32)
    public static let bind = Flags(rawValue: 1 << 12)
    public static let recursive = Flags(rawValue: 1 << 14)
    public static let makePrivate = Flags(rawValue: 1 << 18)
    public static let makeSlave = Flags(rawValue: 1 << 19)
    public static let makeShared = Flags(rawValue: 1 << 20)
  }

  public static func mount(
    _ source: String, at target: String, type: String = "", _ flags: Flags = [],
    options: String = ""
  ) throws(Errno) {
    try checkErrno(unsafe clinux_mount(source, target, type, flags.rawValue, options))
  }

  /// Whether something is mounted at the path; false where the path does not exist.
  public static func isMountPoint(_ path: String) -> Bool {
    unsafe clinux_is_mount_point(path) == 1
  }

  /// Detaches all mounts stacked at the path, and their submounts. Succeeds if there are none.
  public static func detach(_ path: String) throws(Errno) {
    while isMountPoint(path) {
      // Make the mount private, because unmounting below a bind-mounted host directory would
      // otherwise propagate to the host's mounts.
      try mount("", at: path, [.makePrivate, .recursive])
      try checkErrno(unsafe clinux_unmount(path))
    }
  }

  /// Removes a tree that may contain mounts. Mounts are detached and never entered, so a
  /// bind-mounted host directory keeps its files. Succeeds if the path does not exist.
  public static func removeTree(_ path: String) throws(Errno) {
    do throws(Errno) {
      try detach(path)
      guard try Files.status(path, followLinks: false).kind == .directory else {
        return try Files.remove(path)
      }
      try DirectoryWalk.visit(path) { entry throws(Errno) in
        do throws(Errno) {
          try entry.remove()
        } catch .busy {
          try removeTree(entry.path)
        }
      }
      try Files.removeDirectory(path)
    } catch {
      guard error == .notFound else { throw error }
    }
  }
}
