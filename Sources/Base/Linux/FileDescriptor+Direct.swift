public import Base
internal import CLinux

/// Direct I/O, for descriptors that were opened with `OpenOptions.direct`.
///
/// The kernel requires aligned offsets, sizes and memory. A file system that does not support
/// direct I/O with this alignment throws `Errno.invalid`, when the file is opened or accessed.
extension FileDescriptor {
  /// The alignment of direct I/O. A smaller write would make most disks read a block first.
  public static let directBlockBytes = 4096

  /// Rounds a size up to a multiple of `directBlockBytes`.
  public static func roundedToDirectBlocks(_ bytes: Int) -> Int {
    (bytes + directBlockBytes - 1) / directBlockBytes * directBlockBytes
  }

  /// Reads `count` bytes from any offset, or fewer at the end of the file.
  public borrowing func readDirect(_ count: Int, at offset: UInt64) throws(Errno) -> Bytes {
    let (number, block) = (rawValue, Self.directBlockBytes)
    let skipped = Int(offset % UInt64(block))
    let size = Self.roundedToDirectBlocks(skipped + count)
    var (start, done) = (0, 0)
    var outcome: Int64 = 0
    // Safety: the array has room for `size` bytes after its first aligned address. The bytes before
    // that address are zeroed, and those after it count only once they are read.
    let array = unsafe [UInt8](unsafeUninitializedCapacity: size + block) { buffer, filled in
      guard let base = UnsafeMutableRawPointer(buffer.baseAddress) else { return }
      start = Int((0 &- UInt(bitPattern: base)) % UInt(block))
      unsafe base.initializeMemory(as: UInt8.self, repeating: 0, count: start)
      repeat {
        outcome = unsafe clinux_pread(
          number, base + start + done, size - done, Int64(offset) + Int64(done - skipped))
        done += Int(max(0, outcome))
      } while outcome > 0 && done < size && done.isMultiple(of: block)
      filled = start + done
    }
    try checkErrno(outcome)
    return Bytes(array).dropFirst(start + min(skipped, done)).prefix(count)
  }

  /// Writes the chunks at an aligned offset, followed by zeros up to the end of the last block.
  /// Returns the bytes before those zeros in that block, with which the next write must begin.
  public borrowing func writeDirect(_ chunks: [Bytes], at offset: UInt64) throws(Errno) -> Bytes {
    let count = chunks.reduce(0) { $0 + $1.count }
    let size = Self.roundedToDirectBlocks(count)
    // Safety: the chunks and the zeros fill the buffer exactly, and the kernel reads within it.
    let buffer = UnsafeMutableRawPointer.allocate(byteCount: size, alignment: Self.directBlockBytes)
    defer { unsafe buffer.deallocate() }
    var filled = 0
    for chunk in chunks {
      let target = unsafe UnsafeMutableRawBufferPointer(start: buffer + filled, count: chunk.count)
      unsafe chunk.withUnsafeBytes { unsafe target.copyMemory(from: $0) }
      filled += chunk.count
    }
    unsafe (buffer + count).initializeMemory(as: UInt8.self, repeating: 0, count: size - count)
    var done = 0
    while done < size {
      let written = unsafe clinux_pwrite(
        rawValue, buffer + done, size - done, Int64(offset) + Int64(done))
      done += Int(try checkErrno(written))
    }
    let partial = count % Self.directBlockBytes
    return unsafe Bytes(
      Array(UnsafeRawBufferPointer(start: buffer + (count - partial), count: partial)))
  }
}
