public import Base
internal import CLinux

/// A read-only memory-mapped file (mmap(2)). A page reads as zeros if the file was truncated or the
/// disk cannot read it, so readers must verify checksums. Not Sendable.
@safe public final class FileMapping: MappedFile {
  private let start: UnsafeRawPointer?
  private let count: Int

  @unsafe public var bytes: UnsafeRawBufferPointer {
    unsafe UnsafeRawBufferPointer(start: start, count: count)
  }

  /// Maps the entire file at its current size.
  public init(_ path: String) throws(Errno) {
    let descriptor = try Files.open(path, [.read])
    count = Int(clamping: try descriptor.status().size)
    guard count > 0 else {
      unsafe start = nil
      return
    }
    var address: UnsafeMutableRawPointer?
    // Safety: the call returns the address of a mapping of `count` bytes, which outlives the
    // descriptor.
    let outcome = unsafe clinux_map(descriptor.rawValue, count, &address)
    unsafe start = UnsafeRawPointer(address)
    try checkErrno(outcome)
  }

  deinit {
    guard let start = unsafe start else { return }
    // Safety: mapped in init with this length. No pointer into the mapping outlives the object.
    let outcome = unsafe clinux_unmap(start, count)
    precondition(outcome == 0, "a mapping is released once")
  }

  public func releasePages() {
    guard let start = unsafe start else { return }
    // Safety: the mapping is private and never written to, so its pages can be reloaded from the
    // file.
    let outcome = unsafe clinux_release_pages(start, count)
    precondition(outcome == 0, "the pages are a mapping's")
  }
}
