import Base
import Cryptography
import ImageStoreCore
import Linux

/// Repairs the storage after docker-registry was killed. docker-registry writes link files and
/// manifests in place, so it can leave an empty link file that earlier images need, or a partial
/// manifest that the next push treats as complete.
extension RegistryStorage {
  /// The largest manifest that the server accepts. Larger blobs are renamed into place, so they are
  /// always complete.
  private static let manifestBytesMax: UInt64 = 4 << 20

  /// Repairs incomplete files, and returns their paths. No process may be writing to the storage.
  func repair() throws -> [String] {
    let links = try linkDirectories().filter { Files.exists($0.link) }
    var torn = try links.filter { try isEmpty($0.link) }.map { ($0.link, $0.digest) }
    for tag in try tagDirectories() where try isEmpty(currentLinkPath(of: tag)) {
      // Restore the tag from the last entry of its history, which the server writes just before it
      // moves the tag.
      torn += try tagHistory(of: tag).suffix(1).map { (currentLinkPath(of: tag), $0.digest) }
    }
    for (link, digest) in torn {
      try Files.replace(link, with: Bytes(digest.description), mode: 0o644)
    }
    // Only blobs without a link file can be incomplete, because the server links a blob after
    // writing it.
    let linked = Set(links.map(\.digest))
    let partial = try blobDirectories().filter {
      try !linked.contains($0.digest) && !isComplete($0)
    }
    for blob in partial { try Files.removeTree(blob.path) }
    return torn.map(\.0) + partial.map(\.data)
  }

  private func isEmpty(_ file: String) throws -> Bool {
    try Files.exists(file) && Files.status(file).size == 0
  }

  private func isComplete(_ blob: DigestDirectory) throws -> Bool {
    guard try Files.status(blob.data).size <= Self.manifestBytesMax else { return true }
    return ContentDigest(sha256: Digest.hash(try Files.read(blob.data), .sha256)) == blob.digest
  }
}
