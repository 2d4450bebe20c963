import JSON

/// The catalog's record of one image of one repository.
public struct ImageCatalogEntry: Equatable, Sendable {
  public let repository: String
  /// The image's digest in the repository, which is the digest of its index if it has one.
  public let digest: ContentDigest
  /// The fully qualified names with a tag. A tag moves to a newer image that is added under it.
  public var tags: [String]
  public let manifest: ContentDigest
  /// The digest of its configuration.
  public let id: ContentDigest
  /// The digests of the compressed layers, from bottom to top.
  public let layers: [ContentDigest]
  /// The digests of the uncompressed layers, in the same order.
  public let diffIDs: [ContentDigest]
  public let sizeBytes: Int64
  /// Whether the image was loaded or built on this host, and so cannot be pulled again.
  public var isImported = false
  /// The fingerprints of the pull secrets that the registry has accepted for the image. If empty,
  /// every pod may use the image.
  public var fingerprints: [String] = []

  public var names: [String] { tags + ["\(repository)@\(digest)"] }

  /// The digests of the blobs and unpacked layers that the image needs.
  public var contents: [ContentDigest] { [manifest, id] + layers + diffIDs }

  /// Whether a pod with these pull secrets may use the image without contacting the registry.
  public func allowsAccess(fingerprints candidates: [String]) -> Bool {
    fingerprints.isEmpty || candidates.contains(where: fingerprints.contains)
  }
}

extension ImageCatalogEntry {
  public init(
    _ name: ImageReference, digest: ContentDigest, manifest: ContentDigest,
    blobs: ImageManifest, diffIDs: [ContentDigest]
  ) {
    let tags: [String] = if case .tag = name.version { [name.description] } else { [] }
    self.init(
      repository: name.repository, digest: digest, tags: tags, manifest: manifest,
      id: blobs.configuration.digest, layers: blobs.layers.map(\.digest), diffIDs: diffIDs,
      sizeBytes: blobs.layers.reduce(0) { $0 + $1.sizeBytes })
  }

  init?(_ value: JSONValue) {
    guard let repository = value["repository"]?.string, let digest = value.digestField("digest"),
      let manifest = value.digestField("manifest"), let id = value.digestField("id"),
      let size = value["size"]?.int64, size >= 0
    else { return nil }
    self.init(
      repository: repository, digest: digest, tags: value.stringArrayField("tags"),
      manifest: manifest, id: id,
      layers: value.stringArrayField("layers").compactMap { ContentDigest($0) },
      diffIDs: value.stringArrayField("diffIDs").compactMap { ContentDigest($0) }, sizeBytes: size,
      isImported: value["imported"]?.bool == true,
      fingerprints: value.stringArrayField("fingerprints"))
  }

  var json: JSONValue {
    [
      "repository": .string(repository), "digest": .string(digest.description),
      "tags": JSONValue(strings: tags), "manifest": .string(manifest.description),
      "id": .string(id.description), "layers": JSONValue(strings: layers),
      "diffIDs": JSONValue(strings: diffIDs), "size": .number(JSONNumber(sizeBytes)),
      "imported": .bool(isImported), "fingerprints": JSONValue(strings: fingerprints),
    ]
  }
}
