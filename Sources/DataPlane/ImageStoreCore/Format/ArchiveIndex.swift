public import Base
import JSON

/// The tables of contents of image archives: OCI's `index.json` (image-layout.md) and the
/// `manifest.json` of `docker save`.
public enum ArchiveIndex {
  public static let ociPath = "index.json"
  public static let dockerPath = "manifest.json"

  /// One named image in an archive. The name is nil if the archive specifies none, or only a tag.
  public struct ImageEntry: Hashable, Sendable {
    public let name: String?
    public let content: ImageContent
  }

  public enum ImageContent: Hashable, Sendable {
    case manifest(BlobDescriptor)
    /// The values are paths within the archive.
    case files(configuration: String, layers: [String])
  }

  private static let ociName = "org.opencontainers.image.ref.name"
  private static let containerdName = "io.containerd.image.name"

  /// Parses an OCI index. Skips entries that are not images, and images for other platforms unless
  /// there is no image for this one.
  public static func parseEntries(oci bytes: Bytes) throws(ImageError) -> [ImageEntry] {
    let images = try (JSONValue(bytes, as: ociPath)["manifests"]?.array ?? [])
      .filter(ImageManifest.isImage)
    let native = images.filter {
      Platform.host.compatibilityRank(ofEntry: $0) ?? .max <= Platform.unspecifiedRank
    }
    let runnable =
      native.isEmpty
      ? images.filter { Platform.host.compatibilityRank(ofEntry: $0) != nil } : native
    return try (runnable.isEmpty ? images : runnable).map { entry throws(ImageError) in
      let names = [containerdName, ociName].compactMap { entry["annotations"]?[$0]?.string }
      return ImageEntry(
        name: names.first { $0.contains(byte: "/") || $0.contains(":") },
        content: .manifest(try BlobDescriptor(entry)))
    }
  }

  public static func parseEntries(docker bytes: Bytes) throws(ImageError) -> [ImageEntry] {
    (try JSONValue(bytes, as: dockerPath).array ?? []).flatMap { entry in
      let content = ImageContent.files(
        configuration: entry["Config"]?.string ?? "", layers: entry.stringArrayField("Layers"))
      let names: [String?] = entry.stringArrayField("RepoTags")
      return (names.isEmpty ? [nil] : names).map { ImageEntry(name: $0, content: content) }
    }
  }

  public static func path(of blob: BlobDescriptor) -> String { "blobs/sha256/" + blob.digest.hex }

  /// An image to write to an archive. `blob` refers to its manifest.
  public typealias ExportedImage = (
    name: ImageReference, blob: BlobDescriptor, manifest: ImageManifest
  )

  /// Returns the index files that make an archive readable in both formats.
  public static func indexFiles(for images: [ExportedImage]) -> [(path: String, contents: Bytes)] {
    let oci = images.map { image in
      let name = JSONValue.string(image.name.description)
      return image.blob.json(
        mediaType: ImageManifest.mediaType, annotations: [containerdName: name, ociName: name])
    }
    let docker = images.map { image -> JSONValue in
      let tags: [ImageReference] = if case .tag = image.name.version { [image.name] } else { [] }
      return [
        "Config": .string(path(of: image.manifest.configuration)),
        "RepoTags": JSONValue(strings: tags),
        "Layers": JSONValue(strings: image.manifest.layers.map(path)),
      ]
    }
    let documents: [(String, JSONValue)] = [
      ("oci-layout", ["imageLayoutVersion": "1.0.0"]),
      (ociPath, ["schemaVersion": 2, "manifests": .array(oci)]), (dockerPath, .array(docker)),
    ]
    return documents.map { ($0, Bytes($1.text())) }
  }
}
