import Base
import ImageStoreCore
import Linux

/// The private folder of one pull, load, build or save. Its file `claims` lists the blobs and
/// layers that no sweep may take, although the catalog may not name them.
///
/// The folder is locked while its owner lives; a sweep removes one that is not.
final class Workspace: Sendable {
  let directory: ImageDirectory
  private let path: String
  private let lock: FileDescriptor

  static let claimsName = "claims"

  /// The caller holds the folder's lock, so that no sweep sees the workspace before it is locked.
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
    directory + "/" + Hex.digits(Machine.randomWord())
  }

  func uniquePath() -> String { Self.uniquePath(in: path) }

  /// Claim a digest before looking whether it is there.
  func claim(_ digests: [ContentDigest]) throws {
    try directory.locked {
      let file = try Files.open(path + "/" + Self.claimsName, [.write, .create, .append])
      try file.write(Bytes(digests.map { $0.hex + "\n" }.joined()))
    }
  }

  /// Makes a blob of a draft, whichever digest it has.
  func store(_ draft: BlobDraft) throws -> Descriptor {
    let blob = draft.finish()
    try claim([blob.digest])
    if !Files.exists(directory.blob(blob.digest)) {
      try draft.publish(as: directory.blob(blob.digest))
    }
    return blob
  }

  func store(_ bytes: Bytes) throws -> Descriptor {
    let draft = try BlobDraft(uniquePath())
    try draft.append(bytes)
    return try store(draft)
  }

  /// Stores an OCI manifest for blobs that are here.
  func storeManifest(configuration: Descriptor, layers: [Descriptor]) throws -> Descriptor {
    let compressedLayers = try layers.map {
      ($0, try Files.open(directory.blob($0.digest), .read).compression())
    }
    return try store(ImageManifest.encode(configuration: configuration, layers: compressedLayers))
  }

  fileprivate func remove() throws(Errno) { try Mounts.removeTree(path) }
}

extension ImageDirectory {
  /// Runs `body` with a workspace, which is gone afterwards.
  func withWorkspace<Value>(
    to action: String, _ body: (Workspace) throws -> Value
  ) throws(ImageError) -> Value {
    guard Machine.userID == 0 else {
      throw .host(
        action: action, reason: "must run as root to set the owners of the files in image layers")
    }
    return try trying(to: action) {
      try createDirectories()
      let workspace = try locked { try Workspace(in: self) }
      let outcome = Result { try trying(to: action) { try body(workspace) } }
      try workspace.remove()
      // The store and the pods need the room more than the next attempt needs its head start.
      if case .failure(ImageError.diskFull) = outcome { try removeUnreferencedFiles() }
      return try outcome.get()
    }
  }
}
