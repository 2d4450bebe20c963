import JSON

/// The catalog's record of one image of one repository.
public struct StoredImage: Equatable, Sendable {
  public let repository: String
  /// The digest that the repository knows it by: that of its index, where it has one.
  public let digest: ContentDigest
  /// Its full names with a tag. A tag moves on when a newer image takes it.
  public var tags: [String]
  public let manifest: ContentDigest
  /// The digest of its configuration.
  public let id: ContentDigest
  /// The digests of its layers as they are packed, the lowest first.
  public let layers: [ContentDigest]
  /// The digests of its layers' bare tars, in the same order.
  public let diffIDs: [ContentDigest]
  public let sizeBytes: Int64
  /// An image that was loaded or built here cannot be pulled again.
  public var isImported = false
  /// The fingerprints of the pull secrets that the registry has accepted for it. Where there is
  /// none, every pod may have it.
  public var fingerprints: [String] = []

  public var names: [String] { tags + ["\(repository)@\(digest)"] }

  /// The blobs and the unpacked layers that it needs.
  public var contents: [ContentDigest] { [manifest, id] + layers + diffIDs }

  /// Whether a pod that has these secrets gets the image without asking the registry.
  public func allowsAccess(fingerprints candidates: [String]) -> Bool {
    fingerprints.isEmpty || candidates.contains(where: fingerprints.contains)
  }
}

extension StoredImage {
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
    guard let repository = value["repository"]?.string, let digest = value.digest("digest"),
      let manifest = value.digest("manifest"), let id = value.digest("id"),
      let size = value["size"]?.int64, size >= 0
    else { return nil }
    self.init(
      repository: repository, digest: digest, tags: value.strings("tags"), manifest: manifest,
      id: id,
      layers: value.strings("layers").compactMap { ContentDigest($0) },
      diffIDs: value.strings("diffIDs").compactMap { ContentDigest($0) }, sizeBytes: size,
      isImported: value["imported"]?.bool == true, fingerprints: value.strings("fingerprints"))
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
