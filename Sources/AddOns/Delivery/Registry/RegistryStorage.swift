import Base
import DeliveryCore
import ImageStoreCore
import Linux

/// The files of docker-registry's driver `filesystem`. A file `link` holds a digest as text.
///
///     blobs/sha256/XX/HEX/data                       its mtime is the blob's last use
///     repositories/NAME/_layers/sha256/HEX/link
///     repositories/NAME/_manifests/revisions/sha256/HEX/link
///     repositories/NAME/_manifests/tags/TAG/current/link
///     repositories/NAME/_manifests/tags/TAG/index/sha256/HEX/link
struct RegistryStorage {
  private let root: String

  struct DigestDirectory {
    let digest: ContentDigest
    let path: String

    var link: String { path + "/link" }
    var data: String { path + "/data" }
  }

  init(_ directory: String) { root = directory + "/docker/registry/v2" }

  /// Records on disk that a client relies on this blob, so that the record survives a pod restart.
  func markUsed(_ digest: ContentDigest) throws(Errno) {
    guard Files.exists(blobDirectory(digest).data) else { return }
    let (seconds, rest) = Machine.wallTime().milliseconds.quotientAndRemainder(dividingBy: 1000)
    try Files.setTimes(blobDirectory(digest).data, seconds: seconds, nanoseconds: rest * 1_000_000)
  }

  func inventory() throws -> RegistryInventory {
    var inventory = RegistryInventory()
    for blob in try blobDirectories() {
      inventory.blobs[blob.digest] = try modificationTime(of: blob.data)
    }
    for revision in try revisionDirectories()
    where Files.exists(revision.link) && inventory.blobs[revision.digest] != nil {
      let text = try Files.read(blobDirectory(revision.digest).data)
      inventory.manifests[revision.digest] = try RegistryInventory.references(
        of: revision.digest, in: text)
    }
    inventory.tags = try tagDirectories().map {
      RegistryInventory.Tag(
        current: try linkedDigest(of: currentLinkPath(of: $0)), history: try tagHistory(of: $0))
    }
    return inventory
  }

  /// Removes blobs, and returns their total size in bytes. Their links are removed first, so that
  /// an interruption leaves no dangling link.
  func remove(_ garbage: Set<ContentDigest>) throws -> UInt64 {
    guard !garbage.isEmpty else { return 0 }
    for entry in try linkDirectories() where garbage.contains(entry.digest) {
      try Files.removeTree(entry.path)
    }
    var freedBytes: UInt64 = 0
    for entry in garbage.map(blobDirectory) {
      freedBytes += try Files.status(entry.data).size
      try Files.removeTree(entry.path)
    }
    return freedBytes
  }

  // MARK: - The layout

  func blobDirectory(_ digest: ContentDigest) -> DigestDirectory {
    DigestDirectory(
      digest: digest, path: "\(root)/blobs/sha256/\(digest.hex.prefix(2))/\(digest.hex)")
  }

  func blobDirectories() throws -> [DigestDirectory] {
    try children(of: root + "/blobs/sha256").flatMap(digestDirectories).filter {
      Files.exists($0.data)
    }
  }

  /// Lists the directories of all links except the tags' current links. Manifest links come first.
  func linkDirectories() throws -> [DigestDirectory] {
    let directories =
      try tagDirectories().map { $0 + "/index/sha256" }
      + repositories().map { $0 + "/_layers/sha256" }
    return try revisionDirectories() + directories.flatMap(digestDirectories)
  }

  func tagDirectories() throws -> [String] {
    try repositories().flatMap { try children(of: $0 + "/_manifests/tags") }
  }

  func currentLinkPath(of tag: String) -> String { tag + "/current/link" }

  /// Lists every digest that a tag has referred to, oldest first.
  func tagHistory(of tag: String) throws -> [(digest: ContentDigest, since: WallTime)] {
    try digestDirectories(in: tag + "/index/sha256").filter { Files.exists($0.link) }
      .map { (digest: $0.digest, since: try modificationTime(of: $0.link)) }.sorted {
        $0.since < $1.since
      }
  }

  private func linkedDigest(of link: String) throws -> ContentDigest? {
    Files.exists(link) ? ContentDigest(try Files.read(link).text) : nil
  }

  private func revisionDirectories() throws -> [DigestDirectory] {
    try repositories().flatMap { try digestDirectories(in: $0 + "/_manifests/revisions/sha256") }
  }

  /// Lists the repositories recursively. A repository's name may contain slashes, and no component
  /// starts with an underscore.
  private func repositories(below directory: String? = nil) throws -> [String] {
    let directory = directory ?? root + "/repositories"
    let inner = try children(of: directory).filter { !$0.hasPrefix(directory + "/_") }
    return try inner + inner.flatMap { try repositories(below: $0) }
  }

  private func digestDirectories(in directory: String) throws -> [DigestDirectory] {
    try children(of: directory).compactMap { path in
      ContentDigest("sha256:" + path.suffix(64)).map { DigestDirectory(digest: $0, path: path) }
    }
  }

  private func children(of directory: String) throws(Errno) -> [String] {
    do { return try Files.list(directory).map { "\(directory)/\($0)" } } catch .notFound {
      return []
    }
  }

  private func modificationTime(of file: String) throws -> WallTime {
    WallTime(milliseconds: try Files.status(file).modifiedNanoseconds / 1_000_000)
  }
}
