public import Base
import JSON

/// An image's configuration (OCI image specification, config.md).
public struct ImageConfiguration: Sendable {
  private let document: JSONValue

  private static let subject = "the image's configuration"

  public init(_ bytes: Bytes) throws(ImageError) {
    document = try JSONValue(bytes, as: Self.subject)
  }

  /// Creates the configuration of a single-layer image for this host's platform.
  public init(diffID: ContentDigest, command: [String], environment: [String]) {
    document = [
      "architecture": .string(Platform.host.architecture), "os": .string(Platform.host.system),
      "config": ["Env": JSONValue(strings: environment), "Cmd": JSONValue(strings: command)],
      "rootfs": ["type": "layers", "diff_ids": JSONValue(strings: [diffID])],
    ]
  }

  public var encoded: Bytes { Bytes(document.text()) }

  /// Returns the digest of each layer's uncompressed tar. Throws for another operating system.
  ///
  /// As in containerd, the architecture is not checked: cross builds often declare the wrong one.
  public func diffIDs(
    of manifest: ImageManifest, on platform: Platform
  ) throws(ImageError) -> [ContentDigest] {
    if let imagePlatform = Platform(document), imagePlatform.system != platform.system {
      throw .wrongPlatform(expected: platform, available: [imagePlatform])
    }
    // Another type would give the layers another meaning (config.md, rootfs).
    if let type = document["rootfs"]?["type"]?.string, type != "layers" {
      throw .malformed(Self.subject, reason: "its rootfs.type is \(type), expected \"layers\"")
    }
    let digests = (document["rootfs"]?.stringArrayField("diff_ids") ?? []).compactMap {
      ContentDigest($0)
    }
    guard digests.count == manifest.layers.count else {
      let reason = "it has \(digests.count) diff_ids for \(manifest.layers.count) layers"
      throw .malformed(Self.subject, reason: reason)
    }
    return digests
  }

  /// Returns the information that containers need to use a stored image.
  public func makeLocalImage(_ stored: ImageCatalogEntry, layerPath: (ContentDigest) -> String)
    -> UnpackedImage
  {
    let defaults = document["config"] ?? .null
    var image = UnpackedImage(id: stored.id.description)
    image.digestName = "\(stored.repository)@\(stored.digest)"
    image.layers = stored.diffIDs.map(layerPath)
    image.sizeBytes = stored.sizeBytes
    image.entrypoint = defaults.stringArrayField("Entrypoint")
    image.command = defaults.stringArrayField("Cmd")
    image.environment = defaults.stringArrayField("Env")
    image.workingDirectory = defaults["WorkingDir"]?.string ?? ""
    image.user = defaults["User"]?.string ?? ""
    image.stopSignal = defaults["StopSignal"]?.string ?? ""
    image.volumes = defaults["Volumes"]?.object?.members.map(\.name).sorted() ?? []
    image.healthCheck = defaults["Healthcheck"]?.text().truncated(bytesMax: 32 << 10) ?? ""
    let labels = (defaults["Labels"]?.object?.members ?? []).map { "\($0.name)=\($0.value.text())" }
    image.labels = labels.sorted().joined(separator: ", ").truncated(bytesMax: 900)
    return image
  }
}
