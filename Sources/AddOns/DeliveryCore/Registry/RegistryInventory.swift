public import Base
public import ImageStoreCore
import JSON

/// The contents of a registry's storage, and the rule that determines which of them are garbage.
///
/// All repositories share their blobs, so a digest that any repository needs is retained for all.
public struct RegistryInventory: Sendable {
  /// The time of last use of every layer, configuration and manifest.
  public var blobs: [ContentDigest: WallTime] = [:]
  /// The manifests and indexes that can be pulled, each with the digests that it references.
  public var manifests: [ContentDigest: [ContentDigest]] = [:]
  public var tags: [Tag] = []

  public struct Tag: Sendable {
    let current: ContentDigest?
    let history: [(digest: ContentDigest, since: WallTime)]

    /// `history` lists every digest that the tag has referred to, oldest first.
    public init(current: ContentDigest?, history: [(digest: ContentDigest, since: WallTime)]) {
      self.current = current
      self.history = history
    }
  }

  public init() {}

  /// `inUse` contains the digests of requests in progress.
  public func unusedDigests(
    under retention: RetentionPolicy, inUse: Set<ContentDigest>, at now: WallTime
  ) -> Set<ContentDigest> {
    let recent = lastUses.filter { digest, time in
      let idle = Duration.milliseconds(now.milliseconds - time.milliseconds)
      return retention.retains(isManifest: manifests[digest] != nil, idleFor: idle)
    }
    var pending = tags.compactMap(\.current) + Array(inUse.union(recent.keys))
    var needed: Set<ContentDigest> = []
    while let digest = pending.popLast() {
      if needed.insert(digest).inserted { pending += manifests[digest] ?? [] }
    }
    return Set(blobs.keys).subtracting(needed)
  }

  /// The time of last use of each blob. A manifest counts as used until a tag moves away from it.
  private var lastUses: [ContentDigest: WallTime] {
    let untagTimes = tags.flatMap { tag in
      zip(tag.history, tag.history.dropFirst()).map { ($0.digest, $1.since) }
    }
    return blobs.merging(untagTimes, uniquingKeysWith: max)
  }

  /// Lists the digests that a manifest or an index references. Throws unless all can be parsed,
  /// because a missed blob would be removed.
  public static func references(
    of manifest: ContentDigest, in text: Bytes
  ) throws(RegistryError) -> [ContentDigest] {
    guard let document = try? JSONValue(parsing: text) else { throw .unreadableManifest(manifest) }
    let descriptors =
      ["manifests", "layers"].flatMap { document[$0]?.array ?? [] }
      + ["config", "subject"].compactMap { document[$0] }.filter { !$0.isNull }
    let digests = descriptors.compactMap { ContentDigest($0["digest"]?.string ?? "") }
    guard document["schemaVersion"] == 2, digests.count == descriptors.count else {
      throw .unreadableManifest(manifest)
    }
    return digests
  }
}

/// Specifies how long a registry retains data that no tag refers to.
public struct RetentionPolicy: Sendable {
  private let pushWindow: Duration
  private let untagged: Duration?

  /// Creates a retention policy. A blob is retained for `pushWindow` after its last use, because
  /// the manifest that references it may not have been pushed yet. An untagged manifest is retained
  /// for `untagged` if that is longer, and forever if `untagged` is nil.
  public init(pushWindow: Duration, untagged: Duration?) {
    self.pushWindow = pushWindow
    self.untagged = untagged
  }

  fileprivate func retains(isManifest: Bool, idleFor idle: Duration) -> Bool {
    idle < pushWindow || (isManifest && untagged.map { idle < $0 } ?? true)
  }
}
