import Base
import Cryptography
import ImageStoreCore
import Linux

/// A partially written blob, with the running hash of its content.
final class PartialBlob {
  private(set) var sizeBytes: Int64 = 0
  private let path: String
  private let file: FileDescriptor
  private var hash = Digest(.sha256)

  /// Opens and locks the file. Blocks while another writer has locked it.
  init(_ path: String) throws(Errno) {
    let file = try Files.open(path, [.read, .write, .create])
    try file.lock()
    self.path = path
    self.file = file
  }

  func resumeFromExistingContent() throws { try file.forEachChunk(addToHash) }

  func append(_ chunk: Bytes) throws(Errno) {
    try file.write(chunk, at: UInt64(sizeBytes))
    addToHash(chunk)
  }

  func reset() throws(Errno) {
    try file.truncate(to: 0)
    (sizeBytes, hash) = (0, Digest(.sha256))
  }

  /// Finishes writing. The blob must then be published or reset.
  func finish() -> BlobDescriptor {
    BlobDescriptor(digest: ContentDigest(sha256: hash.finish()), sizeBytes: sizeBytes)
  }

  func syncAndRename(as target: String) throws(Errno) {
    try file.syncData()
    try Files.rename(path, to: target)
  }

  private func addToHash(_ chunk: Bytes) {
    hash.update(chunk)
    sizeBytes += Int64(chunk.count)
  }
}
