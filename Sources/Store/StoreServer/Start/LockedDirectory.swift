import Linux

/// Holds a lock on a data directory until it is deallocated.
final class LockedDirectory {
  private let descriptor: FileDescriptor

  /// Locks the directory, and creates it if it does not exist.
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
