public import Base
import JSON

/// The blobs of one platform's image, in OCI's format or in Docker's schema 2.
public struct ImageManifest: Equatable, Sendable {
  public let configuration: Descriptor
  /// The lowest comes first.
  public let layers: [Descriptor]

  /// A tag leads to a manifest, or to an index that points to one for each platform.
  public enum Parsed: Equatable, Sendable {
    case manifest(ImageManifest)
    case index(chosen: Descriptor)
  }

  /// overlayfs stacks no more.
  static let layersMax = 500
  public static let mediaType = "application/vnd.oci.image.manifest.v1+json"
  static let acceptedTypes = [
    mediaType, "application/vnd.oci.image.index.v1+json",
    "application/vnd.docker.distribution.manifest.v2+json",
    "application/vnd.docker.distribution.manifest.list.v2+json",
  ]

  /// An image's `artifactType`, where a tool writes one, is the type of its configuration.
  private static let imageTypes = [
    "application/vnd.oci.image.config.v1+json", "application/vnd.docker.container.image.v1+json",
  ]

  public static func read(_ bytes: Bytes, for platform: Platform) throws(ImageError) -> Parsed {
    let subject = "the manifest"
    let document = try JSONValue(bytes, as: subject)
    guard document["schemaVersion"]?.int64 == 2 else {
      throw .malformed(
        subject,
        reason:
          "only manifest schema version 2 is supported; push the image again with a newer tool")
    }
    if let entries = document["manifests"]?.array {
      // Otherwise one digest could mean different images to different programs.
      guard document["layers"] == nil else {
        throw .malformed(
          subject, reason: "it has the fields of both an image index and an image manifest")
      }
      return .index(chosen: try selectManifest(among: entries, for: platform))
    }
    // Registries also hold charts and signatures. Old images call their configuration an octet
    // stream, so only a vendor's type tells.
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
        configuration: try Descriptor(document["config"]),
        layers: try layers.map { layer throws(ImageError) in try Descriptor(layer) }))
  }

  /// An index may also point to signatures, bills of materials and things of unknown types, which
  /// are no error (image-index.md).
  static func isImage(_ entry: JSONValue) -> Bool {
    entry["mediaType"]?.string.map(acceptedTypes.contains) != false
      && entry["artifactType"]?.string.map(imageTypes.contains) != false
  }

  private static func selectManifest(
    among entries: [JSONValue], for platform: Platform
  ) throws(ImageError) -> Descriptor {
    let entries = entries.filter(isImage)
    let ranked = entries.compactMap { entry in platform.rank(ofEntry: entry).map { (entry, $0) } }
    guard let best = ranked.min(by: { $0.1 < $1.1 }) else {
      // Attestations stand in an index under the system "unknown".
      let available = entries.compactMap { $0["platform"].flatMap(Platform.init) }
      throw .wrongPlatform(
        expected: platform, available: available.filter { $0.system != "unknown" })
    }
    return try Descriptor(best.0)
  }

  /// Writes a manifest in OCI's format.
  public static func encode(configuration: Descriptor, layers: [(Descriptor, Compression?)])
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

  /// Whether a manifest may stand in an OCI archive as it is.
  public static func isOCI(_ bytes: Bytes) -> Bool {
    JSONValue(lenient: bytes)["mediaType"]?.string ?? mediaType == mediaType
  }
}
