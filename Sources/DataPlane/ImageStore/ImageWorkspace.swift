import Base
import ImageStoreCore
import Linux

/// The temporary directory of one pull, load, build or save. Its `claims` file lists the blobs and
/// layers that must not be garbage collected, even if they are not in the catalog.
///
/// The directory is locked while the operation runs. Garbage collection removes unlocked ones.
final class ImageWorkspace: Sendable {
  let directory: ImageDirectory
  private let path: String
  private let lock: FileDescriptor

  static let claimsName = "claims"

  /// The caller must hold the image directory's lock, so that garbage collection never sees the
  /// workspace unlocked.
  fileprivate init(in directory: ImageDirectory) throws(Errno) {
    let path = Self.uniquePath(in: directory.work)
    try Files.makeDirectory(path)
    let lock = try Files.open(path, [.read, .directory])
    try lock.lock()
    self.directory = directory
    self.path = path
    self.lock = lock
  }

  static func uniquePath(in directory: String) -> String {
    directory + "/" + Hex.zeroPadded(Machine.randomUInt64())
  }

  func uniquePath() -> String { Self.uniquePath(in: path) }

  /// Protects digests from garbage collection. Call it before checking whether their files exist.
  func protectFromCollection(_ digests: [ContentDigest]) throws {
    try directory.withLock {
      let file = try Files.open(path + "/" + Self.claimsName, [.write, .create, .append])
      try file.write(Bytes(digests.map { $0.hex + "\n" }.joined()))
    }
  }

  /// Stores a temporary file as a blob, under the digest of its content.
  func storeBlob(_ partialBlob: PartialBlob) throws -> BlobDescriptor {
    let blob = partialBlob.finish()
    try protectFromCollection([blob.digest])
    if !Files.exists(directory.blobPath(blob.digest)) {
      try partialBlob.syncAndRename(as: directory.blobPath(blob.digest))
    }
    return blob
  }

  func storeBlob(_ bytes: Bytes) throws -> BlobDescriptor {
    let partialBlob = try PartialBlob(uniquePath())
    try partialBlob.append(bytes)
    return try storeBlob(partialBlob)
  }

  /// Stores an OCI manifest that refers to already stored blobs.
  func storeManifest(configuration: BlobDescriptor, layers: [BlobDescriptor]) throws
    -> BlobDescriptor
  {
    let compressedLayers = try layers.map {
      ($0, try Files.open(directory.blobPath($0.digest), .read).detectCompression())
    }
    return try storeBlob(
      ImageManifest.encode(configuration: configuration, layers: compressedLayers))
  }

  fileprivate func remove() throws(Errno) { try Mounts.removeTree(path) }
}

extension ImageDirectory {
  func withWorkspace<Value>(
    to action: String, _ body: (ImageWorkspace) throws -> Value
  ) throws(ImageError) -> Value {
    guard Machine.userID == 0 else {
      throw .host(
        action: action, reason: "must run as root to set the owners of the files in image layers")
    }
    return try mapErrorsToImageError(to: action) {
      try createDirectories()
      let workspace = try withLock { try ImageWorkspace(in: self) }
      let outcome = Result { try mapErrorsToImageError(to: action) { try body(workspace) } }
      try workspace.remove()
      // Delete partial downloads: the store and the pods need the space more than a retry does.
      if case .failure(ImageError.diskFull) = outcome { try removeUnreferencedFiles() }
      return try outcome.get()
    }
  }
}
