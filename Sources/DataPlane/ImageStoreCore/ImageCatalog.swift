public import Base
import JSON

/// The images that an image folder holds whole, and the rules by which they come and go.
public struct ImageCatalog: Equatable, Sendable {
  public private(set) var images: [StoredImage] = []

  /// Secrets that rotate would otherwise pile up.
  private static let fingerprintsMax = 64
  private static let format: JSONValue = 1

  public init() {}

  public init(_ bytes: Bytes, file: String) throws(ImageError) {
    let document = try JSONValue(bytes, as: file)
    let records = document["images"]?.array
    images = records?.compactMap(StoredImage.init) ?? []
    guard document["format"] == Self.format, images.count == records?.count else {
      throw .malformed(file, reason: "it is damaged, or was written by a newer version of Keelson")
    }
  }

  public var encoded: Bytes {
    let document: JSONValue = ["format": Self.format, "images": .array(images.map(\.json))]
    return Bytes(document.text())
  }

  public func image(named name: ImageReference) -> StoredImage? {
    let text = name.description
    return images.first { $0.names.contains(text) }
  }

  /// Whether a packed layer was found to hold this tar. A configuration's word is not enough, or
  /// an image could take another's layer by naming its diff_id.
  public func isVerified(_ layer: ContentDigest, toUnpackTo diffID: ContentDigest) -> Bool {
    images.contains { zip($0.layers, $0.diffIDs).contains { $0 == (layer, diffID) } }
  }

  /// Adds an image, which takes its tags from whichever had them.
  public mutating func add(_ image: StoredImage) {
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

  /// Removes what a user names: a tag, and with the last tag its image; or whole images, by digest
  /// or by at least twelve digits of their id. `holders` names a user for each id in use.
  public mutating func remove(_ text: String, holders: [ContentDigest: String]) throws(ImageError) {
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
  public mutating func evict(
    idleTimes: [ContentDigest: Duration], policy: ImageCollectionPolicy = ImageCollectionPolicy()
  ) -> StoredImage? {
    func idleTime(_ image: StoredImage) -> Duration { idleTimes[image.id] ?? .zero }
    let candidates = images.filter {
      idleTimes[$0.id] != nil && idleTime($0) >= policy.idleTimeMin
        && (!$0.isImported || $0.tags.isEmpty)
    }
    let oldest = candidates.max { idleTime($0) < idleTime($1) }
    images.removeAll { $0 == oldest }
    return oldest
  }

  private func index(of image: StoredImage) -> Int? {
    images.firstIndex { $0.repository == image.repository && $0.digest == image.digest }
  }
}
