public import Base
internal import CLinux

/// The start of a file that is written like memory (mmap(2), shared).
///
/// A write costs no system call, and outlives this process however that ends. In a file system of
/// memory (tmpfs) it waits for nothing; elsewhere it may wait while the system brings the page to
/// the disk. Where the file has no room of its own and the disk is full, a write ends the process
/// by SIGBUS: fill the file first. Not Sendable.
@safe public final class SharedPage {
  private let start: UnsafeMutableRawPointer?
  public let count: Int

  /// Maps the first `count` bytes, at least 1, of a file that is as long.
  public init(_ path: String, count: Int) throws(Errno) {
    precondition(count > 0, "a mapping has a size")
    let descriptor = try Files.open(path, [.read, .write])
    guard try descriptor.status().size >= count else { throw .invalid }
    self.count = count
    var address: UnsafeMutableRawPointer?
    // Safety: the call sets the place of a mapping of `count` bytes, which outlives the descriptor.
    let outcome = unsafe clinux_map_shared(descriptor.rawValue, count, &address)
    unsafe start = address
    _ = try check(outcome)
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
    // Safety: mapped in init with this length; nothing that was handed out outlives the object.
    let outcome = unsafe clinux_unmap(start, count)
    precondition(outcome == 0, "a mapping is released once")
  }
}
