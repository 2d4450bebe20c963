public import Base
public import Cryptography
import HTTP
public import ImageStoreCore
import Linux

extension ImageDirectory {
  /// Resolves the name at the registry, and downloads the blobs that are not cached.
  public func pull(
    _ name: ImageReference, settings: RegistrySettings, secrets: PullSecrets,
    provided: ProvidedCredentials = ProvidedCredentials(),
    observer: @escaping LayerProgress.Observer
  ) throws(ImageError) -> ImageCatalogEntry {
    var plan = PullPlan(name, settings: settings, secrets: secrets, provided: provided)
    while true {
      let registry = RegistrySession(plan.route, settings: settings)
      do throws(ImageError) {
        return try withWorkspace(to: "store the image") { workspace in
          if let image = try revalidateCachedImage(name, at: registry, workspace) { return image }
          return try ImageInstaller(workspace: workspace, registry: registry, observer: observer)
            .installImage(resolveManifest(name, at: registry, workspace), as: name)
        }
      } catch {
        try plan.handleFailure(error)
      }
    }
  }

  /// Returns the top-level manifest. The registry is contacted even for a cached digest, because
  /// its response proves access to the image.
  private func resolveManifest(
    _ name: ImageReference, at registry: RegistrySession, _ workspace: ImageWorkspace
  ) throws -> BlobDescriptor {
    let partialBlob = try PartialBlob(workspace.uniquePath())
    let reportedDigest = try registry.fetch(
      .manifest(name.version), into: partialBlob, bytesMax: Int64(BlobDescriptor.documentBytesMax))
    let topLevel = try workspace.storeBlob(partialBlob)
    try BlobReusePolicy(to: topLevel.digest, in: self, on: registry.route).recordDownload()
    // Parse first, because a schema 1 manifest never matches the digest that the registry reports.
    _ = try ImageManifest.parse(readDocument(topLevel.digest), for: .host)
    if let reportedDigest, reportedDigest != topLevel.digest {
      throw ImageError.wrongDigest(expected: reportedDigest, actual: topLevel.digest)
    }
    return topLevel
  }

  /// Returns the cached image if a HEAD request confirms that the name still has its digest. Docker
  /// Hub counts only GET requests toward its rate limit.
  private func revalidateCachedImage(
    _ name: ImageReference, at registry: RegistrySession, _ workspace: ImageWorkspace
  ) throws -> ImageCatalogEntry? {
    guard let image = try readCatalog().image(named: name), !image.isImported,
      try registry.fetchManifestDigest(of: name.version) == image.digest,
      // Only a GET request proves that other credentials have access to a private image.
      image.allowsAccess(fingerprints: registry.usedSecret.map { [$0.fingerprint] } ?? [])
    else { return nil }
    try workspace.protectFromCollection(image.contents)
    // A full pull restores missing files, or an image that was removed in the meantime.
    let files =
      ([image.manifest, image.id] + image.layers).map(blobPath) + image.diffIDs.map(layerPath)
    guard files.allSatisfy(Files.exists), try readCatalog().image(named: name) == image else {
      return nil
    }
    try markUsed(image.id)
    return image
  }
}

/// The address of the cluster's registry, and the CA and client certificate for it.
public struct ClusterRegistryAccess: Sendable {
  public let address: String
  public let tls: TLSSettings

  public init(serviceRange: IPv4Range, tls: TLSSettings) {
    address = ClusterRegistry.address(in: serviceRange)
    self.tls = tls
  }
}

extension RegistrySettings {
  /// Reads the optional `registries.yaml` and the proxy variables of this process.
  public static func read(_ path: String, cluster: ClusterRegistryAccess?) throws(ImageError)
    -> RegistrySettings
  {
    let text: Bytes?
    do {
      text = try Files.readIfPresent(path)
    } catch {
      throw .settings(file: path, reason: error.description)
    }
    var settings = try RegistrySettings(text ?? Bytes(), file: path)
    // As in k3s, a proxy variable with the prefix `CONTAINERD_` applies only to image pulls.
    settings.proxies = HTTPProxySettings {
      Machine.environmentValue("CONTAINERD_" + $0) ?? Machine.environmentValue($0)
    }
    if let cluster {
      settings.trustClusterRegistry(
        at: cluster.address, trustedFile: cluster.tls.trustedFile,
        certificateFile: cluster.tls.credentials?.certificateFile,
        keyFile: cluster.tls.credentials?.privateKeyFile)
    }
    return settings
  }
}
