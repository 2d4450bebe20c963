import Base
import ImageStoreCore
import Linux

/// Adds a pulled, loaded or built image to the image directory, in this order: index, manifest,
/// configuration, layers, catalog entry. Only missing parts are fetched and unpacked.
struct ImageInstaller: Sendable {
  let workspace: ImageWorkspace
  /// Nil for an import, whose blobs are already stored.
  var registry: RegistrySession?
  var observer: LayerProgress.Observer = { _ in }

  private static let parallelLayersMax = 3
  private static let indexDepthMax = 4

  private var directory: ImageDirectory { workspace.directory }

  /// Adds the image whose index or manifest is `topLevel`.
  func installImage(_ topLevel: BlobDescriptor, as name: ImageReference) throws -> ImageCatalogEntry
  {
    if case .digest(let expected) = name.version, expected != topLevel.digest {
      throw ImageError.wrongDigest(expected: expected, actual: topLevel.digest)
    }
    let (digest, manifest) = try fetchPlatformManifest(from: topLevel)
    let configuration = try fetchDocument(
      manifest.configuration, .blob(manifest.configuration.digest))
    let diffIDs = try ImageConfiguration(configuration).diffIDs(of: manifest, on: .host)
    var image = ImageCatalogEntry(
      name, digest: topLevel.digest, manifest: digest, blobs: manifest, diffIDs: diffIDs)
    try workspace.protectFromCollection(image.contents)
    try installLayers(manifest.layers, of: image)
    image.isImported = registry == nil
    image.fingerprints = registry?.usedSecret.map { [$0.fingerprint] } ?? []
    try directory.markUsed(image.id)
    try directory.updateCatalog { $0.add(image) }
    return image
  }

  private func fetchPlatformManifest(from topLevel: BlobDescriptor) throws
    -> (ContentDigest, ImageManifest)
  {
    var blob = topLevel
    for _ in 0...Self.indexDepthMax {
      switch try ImageManifest.parse(
        fetchDocument(blob, .manifest(.digest(blob.digest))), for: .host)
      {
      case .manifest(let manifest): return (blob.digest, manifest)
      case .index(let chosen): blob = chosen
      }
    }
    throw ImageError.malformed("the image index", reason: "it is nested too deeply")
  }

  private func fetchDocument(_ blob: BlobDescriptor, _ resource: RegistryFetch.Resource) throws
    -> Bytes
  {
    guard blob.sizeBytes <= BlobDescriptor.documentBytesMax else {
      throw ImageError.malformed(resource.description, reason: "it is too large")
    }
    try workspace.protectFromCollection([blob.digest])
    try ensureBlob(blob, resource) { _ in }
    return try directory.readDocument(blob.digest)
  }

  private func installLayers(_ blobs: [BlobDescriptor], of image: ImageCatalogEntry) throws {
    let installation = try LayerInstaller(of: image, in: workspace)
    let progress = Guarded(blobs.map { LayerProgress(blob: $0) })
    try forEachInParallel(blobs.indices, threads: Self.parallelLayersMax) { index in
      let blob = blobs[index]
      func reportProgress(_ received: Int64, isUnpacked: Bool = false) {
        progress.withLock { layers in
          layers[index] = LayerProgress(blob: blob, receivedBytes: received, isUnpacked: isUnpacked)
          observer(layers)
        }
      }
      try ensureBlob(blob, .blob(blob.digest)) { reportProgress($0) }
      reportProgress(blob.sizeBytes)
      try installation.unpack(layer: index)
      reportProgress(blob.sizeBytes, isUnpacked: true)
    }
    try installation.commit()
  }

  private func ensureBlob(
    _ blob: BlobDescriptor, _ resource: RegistryFetch.Resource, progress: (Int64) -> Void
  ) throws {
    let target = directory.blobPath(blob.digest)
    guard let registry else {
      if Files.exists(target) { return }
      throw ImageError.malformed("the archive", reason: "no file has the digest \(blob.digest)")
    }
    let access = BlobReusePolicy(to: blob.digest, in: directory, on: registry.route)
    if try access.isReusable() { return }
    let partialBlob = try PartialBlob(access.partialPath)
    // Another pull may have fetched the blob while this one waited for the temporary file.
    if try access.isReusable() { return }
    try partialBlob.resumeFromExistingContent()
    while true {
      let resumedBytes = partialBlob.sizeBytes
      if resumedBytes < blob.sizeBytes {
        try registry.fetch(
          resource, into: partialBlob, bytesMax: blob.sizeBytes, progress: progress)
      }
      let actual = partialBlob.finish()
      if actual == blob {
        try access.recordDownload()
        return try partialBlob.syncAndRename(as: target)
      }
      try partialBlob.reset()
      // Start again: the bad data may come from another endpoint or from a power failure.
      if resumedBytes > 0 { continue }
      throw actual.sizeBytes == blob.sizeBytes
        ? ImageError.wrongDigest(expected: blob.digest, actual: actual.digest)
        : ImageError.wrongSize(blob.digest, expectedBytes: blob.sizeBytes)
    }
  }
}
