import Linux

/// Keeps a data directory locked while it lives.
final class LockedDirectory {
  private let descriptor: FileDescriptor

  /// Makes the directory where it is missing.
  init(_ path: String) throws(StartError) {
    let isFree: Bool
    do throws(Errno) {
      try Files.makeDirectories(path, mode: 0o700)
      descriptor = try Files.open(path, [.read, .directory])
      isFree = try descriptor.tryLock()
    } catch {
      throw .dataDirectory(path, error)
    }
    guard isFree else { throw .inUse(path) }
  }
}
