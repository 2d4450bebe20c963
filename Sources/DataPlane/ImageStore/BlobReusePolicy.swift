import Base
import ImageStoreCore
import Linux

/// Decides whether a pull may use a cached blob without downloading it.
///
/// Anybody can write a manifest that lists the digests of a private image. A pull therefore reuses
/// a blob only if it was downloaded without a pull secret or from the same repository, or if it
/// belongs to an image that the pod may use. Otherwise the registry must send the blob again.
///
/// An empty file in `partial` records each verified download: `<digest>.public` or
/// `<digest>.<hash of the repository>`. It covers blobs whose image is not in the catalog yet.
struct BlobReusePolicy {
  private let directory: ImageDirectory
  private let digest: ContentDigest
  private let route: PullPlan.EndpointWithCredential

  init(
    to digest: ContentDigest, in directory: ImageDirectory,
    on route: PullPlan.EndpointWithCredential
  ) {
    self.directory = directory
    self.digest = digest
    self.route = route
  }

  private var stem: String { directory.partial + "/" + digest.hex }
  private var repository: String { ContentDigest(of: Bytes(route.name.repository)).hex }

  /// The path of the partial download. A download that used a pull secret can only be resumed for
  /// the same repository.
  var partialPath: String { route.secret == nil ? stem : stem + "-" + repository }

  /// Whether the blob is cached and this pull may use it.
  func isReusable() throws(ImageError) -> Bool {
    guard Files.exists(directory.blobPath(digest)) else { return false }
    if Files.exists(stem + ".public") || Files.exists(stem + "." + repository) { return true }
    let fingerprints = route.secret.map { [$0.fingerprint] } ?? []
    return try directory.readCatalog().images.contains { image in
      (image.repository == route.name.repository || image.allowsAccess(fingerprints: fingerprints))
        && image.contents.contains(digest)
    }
  }

  /// Records that the complete blob was downloaded and matches its digest.
  func recordDownload() throws(Errno) {
    _ = try Files.open(
      stem + "." + (route.secret == nil ? "public" : repository), [.write, .create])
  }
}
