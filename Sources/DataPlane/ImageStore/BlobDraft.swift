import Base
import Cryptography
import ImageStoreCore
import Linux

/// A blob while it is written, with the hash of what it holds so far.
final class BlobDraft {
  private(set) var sizeBytes: Int64 = 0
  private let path: String
  private let file: FileDescriptor
  private var hash = Digest(.sha256)

  /// Waits while somebody else has a draft at this path.
  init(_ path: String) throws(Errno) {
    let file = try Files.open(path, [.read, .write, .create])
    try file.lock()
    self.path = path
    self.file = file
  }

  /// Goes on behind what an earlier attempt has left in the file.
  func resume() throws { try file.forEachChunk(addToHash) }

  func append(_ chunk: Bytes) throws(Errno) {
    try file.write(chunk, at: UInt64(sizeBytes))
    addToHash(chunk)
  }

  func reset() throws(Errno) {
    try file.truncate(to: 0)
    (sizeBytes, hash) = (0, Digest(.sha256))
  }

  /// Ends the writing. The draft is then either published or emptied.
  func finish() -> Descriptor {
    Descriptor(digest: ContentDigest(sha256: hash.finish()), sizeBytes: sizeBytes)
  }

  func publish(as target: String) throws(Errno) {
    try file.syncData()
    try Files.rename(path, to: target)
  }

  private func addToHash(_ chunk: Bytes) {
    hash.update(chunk)
    sizeBytes += Int64(chunk.count)
  }
}
