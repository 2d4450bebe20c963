internal import Base
internal import Linux

/// Appends to a preallocated file with direct I/O, which costs less CPU time than writing pages
/// back from the page cache. The data is still durable only after a sync.
///
/// It writes whole blocks. Like the page cache, it writes the earlier bytes of the first block
/// again. The rest of the last block becomes zeros.
final class DirectAppender {
  /// The size above which a chunk is written through the page cache, so that it is not copied.
  static let chunkBytesMax = 512 << 10

  private let descriptor: FileDescriptor
  private var fileSize: UInt64
  private var isSupported = true
  /// The end of the last write, and the bytes before it in the same block.
  private var tail: (end: UInt64, bytes: Bytes)?

  /// Throws `Errno.invalid` if the file system does not support direct I/O.
  init(_ path: FilePath, in root: borrowing FileDescriptor) throws(Errno) {
    let opened = try Files.open(path.text, in: root, [.read, .write, .direct])
    fileSize = try opened.status().size
    descriptor = opened
  }

  /// Writes consecutive chunks. If it returns false, the caller must write them through the page
  /// cache.
  func append(_ chunks: [Bytes], at offset: UInt64) throws(Errno) -> Bool {
    let previous = tail.take()
    let end = chunks.reduce(offset) { $0 + UInt64($1.count) }
    fileSize = max(fileSize, end)
    // The zeros in the last block must not extend the file.
    guard isSupported, FileDescriptor.roundedToDirectBlocks(Int(end)) <= Int(fileSize),
      chunks.allSatisfy({ $0.count <= Self.chunkBytesMax })
    else { return false }
    let headCount = Int(offset) % FileDescriptor.directBlockBytes
    let start = offset - UInt64(headCount)
    do throws(Errno) {
      var head = Bytes()
      if let previous, previous.end == offset {
        head = previous.bytes
      } else if headCount > 0 {
        head = try descriptor.readDirect(headCount, at: start)
      }
      guard head.count == headCount else { return false }
      tail = (end, try descriptor.writeDirect([head] + chunks, at: start))
      return true
    } catch {
      guard error == .invalid else { throw error }
      isSupported = false
      return false
    }
  }

  /// Discards the cached bytes, because the file was written in another way.
  func invalidateTail() { tail = nil }
}
