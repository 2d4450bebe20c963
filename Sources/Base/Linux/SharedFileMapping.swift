public import Base
internal import CLinux

/// A writable shared memory mapping of the start of a file (mmap(2)).
///
/// A write needs no system call and survives a crash of this process. On tmpfs it never blocks;
/// elsewhere it may block during writeback. If the file is sparse and the disk is full, a write
/// kills the process with SIGBUS, so fill the file first. Not Sendable.
@safe public final class SharedFileMapping {
  private let start: UnsafeMutableRawPointer?
  public let count: Int

  /// Maps the first `count` bytes of a file. `count` must be between 1 and the file size.
  public init(_ path: String, count: Int) throws(Errno) {
    precondition(count > 0, "a mapping has a size")
    let descriptor = try Files.open(path, [.read, .write])
    guard try descriptor.status().size >= count else { throw .invalid }
    self.count = count
    var address: UnsafeMutableRawPointer?
    // Safety: the call returns the address of a mapping of `count` bytes, which outlives the
    // descriptor.
    let outcome = unsafe clinux_map_shared(descriptor.rawValue, count, &address)
    unsafe start = address
    try checkErrno(outcome)
  }

  /// Copies `bytes` to `offset`, where they must fit.
  public func write(_ bytes: Bytes, at offset: Int) {
    precondition(offset >= 0 && bytes.count <= count - offset, "bytes lie within the page")
    guard let start = unsafe start else { preconditionFailure("mapped by init") }
    // Safety: the mapping has `count` bytes and lives as long as this object.
    unsafe bytes.withUnsafeBytes { source in
      unsafe UnsafeMutableRawBufferPointer(start: start + offset, count: bytes.count)
        .copyMemory(from: source)
    }
  }

  deinit {
    guard let start = unsafe start else { return }
    // Safety: mapped in init with this length. No pointer into the mapping outlives the object.
    let outcome = unsafe clinux_unmap(start, count)
    precondition(outcome == 0, "a mapping is released once")
  }
}
