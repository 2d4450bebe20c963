public import Base
import JSON

/// The list of complete images in an image directory, and the rules for adding and removing them.
public struct ImageCatalog: Equatable, Sendable {
  public private(set) var images: [ImageCatalogEntry] = []

  /// The maximum number of pull secret fingerprints for one image. Without a limit, rotated secrets
  /// would accumulate.
  private static let fingerprintsMax = 64
  private static let format: JSONValue = 1

  public init() {}

  public init(_ bytes: Bytes, file: String) throws(ImageError) {
    let document = try JSONValue(bytes, as: file)
    let records = document["images"]?.array
    images = records?.compactMap(ImageCatalogEntry.init) ?? []
    guard document["format"] == Self.format, images.count == records?.count else {
      throw .malformed(file, reason: "it is damaged, or was written by a newer version of Keelson")
    }
  }

  public var encoded: Bytes {
    let document: JSONValue = ["format": Self.format, "images": .array(images.map(\.json))]
    return Bytes(document.text())
  }

  public func image(named name: ImageReference) -> ImageCatalogEntry? {
    let text = name.description
    return images.first { $0.names.contains(text) }
  }

  /// Whether a compressed layer is verified to unpack to `diffID`. The image configuration is not
  /// trusted, because an image could access another image's layer by listing its diff_id.
  public func isVerified(_ layer: ContentDigest, toUnpackTo diffID: ContentDigest) -> Bool {
    images.contains { zip($0.layers, $0.diffIDs).contains { $0 == (layer, diffID) } }
  }

  /// Adds an image, and removes its tags from all other images.
  public mutating func add(_ image: ImageCatalogEntry) {
    for index in images.indices { images[index].tags.removeAll(where: image.tags.contains) }
    guard let index = index(of: image) else { return images.append(image) }
    var existing = images[index]
    existing.tags = (existing.tags + image.tags).sorted()
    existing.isImported = existing.isImported || image.isImported
    if image.fingerprints.isEmpty {
      existing.fingerprints = []
    } else if !existing.allowsAccess(fingerprints: image.fingerprints) {
      existing.fingerprints = (existing.fingerprints + image.fingerprints).suffix(
        Self.fingerprintsMax)
    }
    images[index] = existing
  }

  /// Removes a tag, and its image if that was the last tag. Given a digest or at least 12 digits of
  /// an ID, removes the matching images. `holders` maps each ID in use to one of its users.
  public mutating func removeTagOrImage(_ text: String, holders: [ContentDigest: String])
    throws(ImageError)
  {
    var imagesToRemove = images.filter {
      $0.id.description == text || (text.hasPrefix($0.id.short) && $0.id.hex.hasPrefix(text))
    }
    if imagesToRemove.isEmpty {
      let name = try ImageReference(text).description
      guard let index = images.firstIndex(where: { $0.names.contains(name) }) else {
        throw .unknownImage(name)
      }
      if images[index].tags.count > 1, images[index].tags.contains(name) {
        return images[index].tags.removeAll { $0 == name }
      }
      imagesToRemove = [images[index]]
    }
    if let holder = imagesToRemove.compactMap({ holders[$0.id] }).first {
      throw .inUse(text, holder: holder)
    }
    images.removeAll(where: imagesToRemove.contains)
  }

  /// Removes the least recently used image, and returns nil if none can be removed. `idleTimes` has
  /// the IDs of the images that no pod uses. An imported image is kept as long as it has a tag.
  public mutating func evictLeastRecentlyUsed(
    idleTimes: [ContentDigest: Duration], policy: ImageGCPolicy = ImageGCPolicy()
  ) -> ImageCatalogEntry? {
    func idleTime(_ image: ImageCatalogEntry) -> Duration { idleTimes[image.id] ?? .zero }
    let candidates = images.filter {
      idleTimes[$0.id] != nil && idleTime($0) >= policy.idleTimeMin
        && (!$0.isImported || $0.tags.isEmpty)
    }
    let oldest = candidates.max { idleTime($0) < idleTime($1) }
    images.removeAll { $0 == oldest }
    return oldest
  }

  private func index(of image: ImageCatalogEntry) -> Int? {
    images.firstIndex { $0.repository == image.repository && $0.digest == image.digest }
  }
}
