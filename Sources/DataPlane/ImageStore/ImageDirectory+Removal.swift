import Base
public import ImageStoreCore
import Linux

extension ImageDirectory {
  /// How long the downloads of a failed pull are kept for the next attempt.
  private static let leftoverAgeMax = Duration.seconds(3600)

  /// Removes a tag or an image, and the layers that no other image needs. If a pod uses the image,
  /// `describe` converts that pod's directory to a name for the error message.
  public func removeTagOrImage(_ name: String, describe: (String) -> String) throws(ImageError) {
    guard try !readCatalog().images.isEmpty else { throw .unknownImage(name) }
    try mapErrorsToImageError(to: "remove \(name)") {
      try updateCatalog {
        try $0.removeTagOrImage(name, holders: pruneAndListImageUsers().mapValues(describe))
      }
      try removeUnreferencedFiles()
    }
  }

  /// Removes the temporary files of interrupted pulls and builds.
  public func removeTemporaryFiles() throws(ImageError) {
    guard Files.exists(work) else { return }
    try mapErrorsToImageError(to: "remove temporary files") { try removeUnreferencedFiles() }
  }

  /// Removes temporary files, expired images and, if the disk is too full, the least recently used
  /// images. Returns the removed images. An urgent collection removes all unused images.
  func collectGarbage(
    isUrgent: Bool, policy: ImageGCPolicy
  ) throws(ImageError) -> [ImageCatalogEntry] {
    guard Files.exists(work) else { return [] }
    return try mapErrorsToImageError(to: "garbage collect images") {
      let isTooFull = try isUrgent || policy.shouldStart(atUsedPercent: diskUsePercent())
      _ = try withLock(pruneAndListImageUsers)
      try removeUnreferencedFiles(olderThan: isTooFull ? nil : Self.leftoverAgeMax)
      var evicted: [ImageCatalogEntry] = []
      func evictImage(by policy: ImageGCPolicy) throws -> Bool {
        let image = try updateCatalog {
          try $0.evictLeastRecentlyUsed(idleTimes: idleTimes(of: $0.images), policy: policy)
        }
        guard let image else { return false }
        evicted.append(image)
        try removeUnreferencedFiles()
        return true
      }
      while let expiry = policy.forExpiredImages, try evictImage(by: expiry) {}
      while isTooFull, try isUrgent || policy.shouldContinue(atUsedPercent: diskUsePercent()),
        try evictImage(by: policy)
      {}
      return evicted
    }
  }

  /// Removes all files that neither the catalog nor an active workspace needs, except those newer
  /// than `minimumAge`.
  func removeUnreferencedFiles(olderThan minimumAge: Duration? = nil) throws {
    let abandoned = try withLock {
      var (needed, abandoned) = try readWorkspaces()
      needed.formUnion(try readCatalog().images.flatMap(\.contents).map(\.hex))
      // Stored format: an image directory may lack `directories` and `metadata`.
      for parent in [partial, blobs, layers, directories, metadata] where Files.exists(parent) {
        // Names in `partial` may have a suffix after the digest; see `BlobReusePolicy`.
        for name in try Files.list(parent) where !needed.contains(String(name.prefix(64))) {
          let path = parent + "/" + name
          if let minimumAge, try age(of: path) < minimumAge { continue }
          if parent == layers || parent == metadata {
            let trashPath = ImageWorkspace.uniquePath(in: work)
            try Files.rename(path, to: trashPath)
            abandoned.append(trashPath)
          } else {
            try Files.remove(path)
          }
        }
      }
      return abandoned
    }
    // The rename of a layer must be durable before its files are deleted. Deletion is slow, so it
    // runs without the lock.
    for parent in [layers, metadata] where !abandoned.isEmpty && Files.exists(parent) {
      try Files.syncDirectory(parent)
    }
    for path in abandoned { try Mounts.removeTree(path) }
  }

  private func readWorkspaces() throws -> (claims: Set<String>, abandoned: [String]) {
    var found = (claims: Set<String>(), abandoned: [String]())
    for path in try Files.list(work).map({ work + "/" + $0 }) {
      do throws(Errno) {
        if try Files.open(path, [.read, .directory]).tryLock(exclusive: false) {
          found.abandoned.append(path)
        } else if let claims = try Files.read(path + "/" + ImageWorkspace.claimsName).utf8 {
          found.claims.formUnion(claims.split(byte: "\n").map(String.init))
        }
      } catch {
        // The workspace has no `claims` file yet, or is being removed.
        guard error == .notFound else { throw error }
      }
    }
    return found
  }

  /// Returns the directory of one pod for each image in use, and removes the links in `holds` whose
  /// pod directory no longer exists. The caller must hold the lock.
  private func pruneAndListImageUsers() throws -> [ContentDigest: String] {
    var holders: [ContentDigest: String] = [:]
    for name in try Files.list(pinsDirectory) {
      guard let id = ContentDigest("sha256:" + name.prefix { $0 != "-" }) else { continue }
      let link = pinsDirectory + "/" + name
      if Files.exists(link) {
        holders[id] = try Files.linkTarget(link)
      } else {
        try Files.remove(link)
        if Files.exists(blobPath(id)) { try markUsed(id) }
      }
    }
    return holders
  }

  private func idleTimes(of images: [ImageCatalogEntry]) throws -> [ContentDigest: Duration] {
    let held = try pruneAndListImageUsers()
    var times: [ContentDigest: Duration] = [:]
    for image in images where held[image.id] == nil {
      times[image.id] = try age(of: blobPath(image.id))
    }
    return times
  }

  private func age(of path: String) throws(Errno) -> Duration {
    let modified = Duration.nanoseconds(try Files.status(path).modifiedNanoseconds)
    return .milliseconds(Machine.wallTime().milliseconds) - modified
  }

  private func diskUsePercent() throws(Errno) -> Double {
    let space = try Files.fileSystemSpace(path)
    guard space.totalBytes > 0 else { return 0 }
    return 100 - 100 * Double(space.availableBytes) / Double(space.totalBytes)
  }
}
