public import Base
import JSON

/// The blobs of one platform's image, in OCI's format or in Docker's schema 2.
public struct ImageManifest: Equatable, Sendable {
  public let configuration: BlobDescriptor
  /// The layers, from bottom to top.
  public let layers: [BlobDescriptor]

  /// A parsed document: either a manifest, or an index that refers to one manifest for each
  /// platform.
  public enum ManifestOrIndex: Equatable, Sendable {
    case manifest(ImageManifest)
    case index(chosen: BlobDescriptor)
  }

  /// The maximum number of lower layers that overlayfs supports.
  static let layersMax = 500
  public static let mediaType = "application/vnd.oci.image.manifest.v1+json"
  static let acceptedTypes = [
    mediaType, "application/vnd.oci.image.index.v1+json",
    "application/vnd.docker.distribution.manifest.v2+json",
    "application/vnd.docker.distribution.manifest.list.v2+json",
  ]

  /// The media types of image configurations. They are also the valid `artifactType` values of an
  /// image.
  private static let imageTypes = [
    "application/vnd.oci.image.config.v1+json", "application/vnd.docker.container.image.v1+json",
  ]

  public static func parse(_ bytes: Bytes, for platform: Platform) throws(ImageError)
    -> ManifestOrIndex
  {
    let subject = "the manifest"
    let document = try JSONValue(bytes, as: subject)
    guard document["schemaVersion"]?.int64 == 2 else {
      let reason =
        "only manifest schema version 2 is supported; push the image again with a newer tool"
      throw .malformed(subject, reason: reason)
    }
    if let entries = document["manifests"]?.array {
      // Reject a document that is both an index and a manifest, because one digest could then mean
      // different images to different programs.
      guard document["layers"] == nil else {
        throw .malformed(
          subject, reason: "it has the fields of both an image index and an image manifest")
      }
      return .index(chosen: try selectManifest(among: entries, for: platform))
    }
    // Registries also store charts and signatures. Old images use an octet stream type for their
    // configuration, so only vendor types are checked.
    if let type = document["config"]?["mediaType"]?.string, type.hasPrefix("application/vnd."),
      !imageTypes.contains(type)
    {
      throw .malformed(subject, reason: "it describes an artifact of type \(type), not an image")
    }
    let layers = document["layers"]?.array ?? []
    guard (1...layersMax).contains(layers.count) else {
      throw .malformed(subject, reason: "it has \(layers.count) layers, expected 1 to \(layersMax)")
    }
    return .manifest(
      ImageManifest(
        configuration: try BlobDescriptor(document["config"]),
        layers: try layers.map { layer throws(ImageError) in try BlobDescriptor(layer) }))
  }

  /// Whether an index entry is an image. Indexes may also refer to signatures, SBOMs and unknown
  /// types, which is not an error (image-index.md).
  static func isImage(_ entry: JSONValue) -> Bool {
    entry["mediaType"]?.string.map(acceptedTypes.contains) != false
      && entry["artifactType"]?.string.map(imageTypes.contains) != false
  }

  private static func selectManifest(
    among entries: [JSONValue], for platform: Platform
  ) throws(ImageError) -> BlobDescriptor {
    let entries = entries.filter(isImage)
    let ranked = entries.compactMap { entry in
      platform.compatibilityRank(ofEntry: entry).map { (entry, $0) }
    }
    guard let best = ranked.min(by: { $0.1 < $1.1 }) else {
      // An index lists attestations with the operating system "unknown".
      let available = entries.compactMap { $0["platform"].flatMap(Platform.init) }
      throw .wrongPlatform(
        expected: platform, available: available.filter { $0.system != "unknown" })
    }
    return try BlobDescriptor(best.0)
  }

  /// Writes a manifest in OCI's format.
  public static func encode(configuration: BlobDescriptor, layers: [(BlobDescriptor, Compression?)])
    -> Bytes
  {
    let layers = layers.map { layer, compression in
      let suffix = compression.map { "+" + $0.rawValue } ?? ""
      return layer.json(mediaType: "application/vnd.oci.image.layer.v1.tar" + suffix)
    }
    let document: JSONValue = [
      "schemaVersion": 2, "mediaType": .string(mediaType),
      "config": configuration.json(mediaType: "application/vnd.oci.image.config.v1+json"),
      "layers": .array(layers),
    ]
    return Bytes(document.text())
  }

  /// Whether a manifest can be written to an OCI archive without conversion.
  public static func isOCI(_ bytes: Bytes) -> Bool {
    JSONValue(lenient: bytes)["mediaType"]?.string ?? mediaType == mediaType
  }
}
