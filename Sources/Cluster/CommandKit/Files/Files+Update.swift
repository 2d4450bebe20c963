public import Base
public import Linux

extension Files {
  /// Replaces a file unless it says that already, so that its time tells when it last changed.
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
