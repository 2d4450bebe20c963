public import Base
public import Linux

extension Files {
  /// Replaces a file unless it already has these contents, so that its modification time shows the
  /// last change.
  public static func update(_ path: String, to bytes: Bytes, mode: UInt32 = 0o600) throws {
    do throws(Errno) {
      if exists(path), try read(path) == bytes { return }
      try makeDirectories(directory(of: path))
      try replace(path, with: bytes, mode: mode)
    } catch {
      throw CommandError("cannot write \(path): \(error)")
    }
  }
}
