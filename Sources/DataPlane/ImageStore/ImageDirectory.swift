import Base
public import ImageStoreCore
import Linux

/// A host's on-disk image store, shared by any number of processes and threads. All calls block.
///
///     catalog.json       the complete images; replaced last, after everything else is durable
///     blobs/<digest>     manifests, configurations and compressed layers, all verified
///     layers/<diff id>/  unpacked layers, in the format of overlayfs
///     directories/<diff id>  the `LayerDirectoryProperties` of an unpacked layer
///     metadata/<id>/     an additional layer for some images; see `DirectoryMetadataLayerPlan`
///     partial/<digest>   downloads that can be resumed, and the records of `BlobReusePolicy`
///     holds/<id>-<hash>  a link to the directory of a pod that uses the image
///     work/<random>/     see `ImageWorkspace`
///     lock               held briefly to change the catalog, `holds` or a workspace's `claims`
///
/// Blobs and layers are added and removed by renaming, so a crash never leaves a partial one.
public struct ImageDirectory: Sendable {
  public let path: String

  /// `path` must be absolute. The directory is created when the first image is added.
  public init(_ path: String) {
    self.path = path
  }

  var catalogFile: String { path + "/catalog.json" }
  var blobs: String { path + "/blobs" }
  var layers: String { path + "/layers" }
  var directories: String { path + "/directories" }
  var metadata: String { path + "/metadata" }
  var partial: String { path + "/partial" }
  var pinsDirectory: String { path + "/holds" }
  var work: String { path + "/work" }

  /// Returns the path of a manifest, a configuration or a compressed layer.
  public func blobPath(_ digest: ContentDigest) -> String { blobs + "/" + digest.hex }
  func layerPath(_ diffID: ContentDigest) -> String { layers + "/" + diffID.hex }
  func directoryPropertiesFilePath(_ diffID: ContentDigest) -> String {
    directories + "/" + diffID.hex
  }
  func metadataLayerPath(_ id: ContentDigest) -> String { metadata + "/" + id.hex }

  public func readCatalog() throws(ImageError) -> ImageCatalog {
    func read(_ file: String) throws(ImageError) -> Bytes? {
      try mapErrorsToImageError(to: "read the list of local images") {
        try Files.readIfPresent(file)
      }
    }
    guard let bytes = try read(catalogFile) else { return ImageCatalog() }
    do throws(ImageError) {
      return try ImageCatalog(bytes, file: catalogFile)
    } catch {
      // The catalog is corrupt, so read the spare file, a copy of the last one that was written.
      return try ImageCatalog(read(catalogFile + ".spare") ?? bytes, file: catalogFile)
    }
  }

  /// Protects the image that `choose` returns from removal while the path `holder` exists.
  func pinImage(
    for holder: String, _ choose: (ImageCatalog) -> ImageCatalogEntry?
  ) throws(ImageError) -> UnpackedImage? {
    guard Files.exists(catalogFile) else { return nil }
    return try mapErrorsToImageError(to: "mark the image as in use") {
      try withLock {
        guard let image = choose(try readCatalog()) else { return nil }
        let link = "\(pinsDirectory)/\(image.id.hex)-\(ContentDigest(of: Bytes(holder)).hex)"
        do throws(Errno) { try Files.makeSymbolicLink(link, to: holder) } catch {
          guard error == .exists else { throw error }
        }
        try markUsed(image.id)
        var local = try ImageConfiguration(readDocument(image.id)).makeLocalImage(
          image, layerPath: layerPath)
        if Files.exists(metadataLayerPath(image.id)) {
          local.layers.append(metadataLayerPath(image.id))
        }
        return local
      }
    }
  }

  /// Records the last use of an image as the modification time of its configuration file.
  func markUsed(_ id: ContentDigest) throws(Errno) {
    try Files.setTimes(blobPath(id), seconds: Machine.wallTime().milliseconds / 1000)
  }

  /// Reads a blob that is small enough to be a manifest or a configuration.
  func readDocument(_ digest: ContentDigest) throws(Errno) -> Bytes {
    let file = try Files.open(blobPath(digest), .read)
    return try file.read(min(Int(file.status().size), BlobDescriptor.documentBytesMax), at: 0)
  }

  /// The directories are private, because layers contain devices and setuid programs.
  func createDirectories() throws(Errno) {
    for directory in [path, blobs, layers, directories, metadata, partial, pinsDirectory, work] {
      try Files.makeDirectories(directory)
    }
  }

  func withLock<Value>(_ body: () throws -> Value) throws -> Value {
    let lock = try Files.open(path + "/lock", [.write, .create])
    try lock.lock()
    let value = try body()
    try lock.unlock()
    return value
  }

  func updateCatalog<Value>(_ change: (inout ImageCatalog) throws -> Value) throws -> Value {
    try withLock {
      let before = try readCatalog()
      var after = before
      let value = try change(&after)
      if after != before { try writeCatalog(after.encoded) }
      return value
    }
  }

  /// Replaces the catalog file. Removing an image must work on a full disk, so the new catalog is
  /// written to a preallocated spare file, and the next spare file reuses the old catalog's space.
  private func writeCatalog(_ catalog: Bytes) throws(Errno) {
    let spare = catalogFile + ".spare"
    try Files.syncDirectory(blobs)
    try Files.syncDirectory(layers)
    let file = try Files.open(spare, [.write, .create])
    try file.write(catalog)
    try file.truncate(to: UInt64(catalog.count))
    try file.sync()
    try Files.rename(spare, to: catalogFile)
    try Files.syncDirectory(path)
    do throws(Errno) {
      try Files.open(spare, [.write, .create]).write(catalog)
    } catch {
      guard error == .noSpace else { throw error }
    }
  }

  /// Runs `body` and converts system errors to `ImageError`. Called at the module's entry points.
  func mapErrorsToImageError<Value>(to action: String, _ body: () throws -> Value)
    throws(ImageError)
    -> Value
  {
    do { return try body() } catch let error as ImageError { throw error } catch let error as Errno
      where error.isDiskFull
    { throw .diskFull(directory: path) } catch {
      throw .host(action: "\(action) in \(path)", reason: "\(error)")
    }
  }
}
