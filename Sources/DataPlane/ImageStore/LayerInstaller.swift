import Base
import ImageStoreCore
import Linux

/// Unpacks the missing layers of one image in a workspace, and moves them to the image directory.
struct LayerInstaller: Sendable {
  private let image: ImageCatalogEntry
  private let workspace: ImageWorkspace
  private let catalog: ImageCatalog
  private let temporaryPaths: [String]

  private var store: ImageDirectory { workspace.directory }

  /// The workspace must already protect the image's contents from garbage collection.
  init(of image: ImageCatalogEntry, in workspace: ImageWorkspace) throws {
    self.image = image
    self.workspace = workspace
    catalog = try workspace.directory.readCatalog()
    temporaryPaths = image.layers.map { _ in workspace.uniquePath() }
  }

  /// Unpacks a layer whose blob is stored. Different layers can be unpacked concurrently.
  func unpack(layer index: Int) throws {
    let (blob, diffID) = (image.layers[index], image.diffIDs[index])
    let isPresent = Files.exists(store.layerPath(diffID))
    // Stored format: an unpacked layer may lack its list of directories.
    let isComplete = isPresent && Files.exists(store.directoryPropertiesFilePath(diffID))
    if isComplete, catalog.isVerified(blob, toUnpackTo: diffID) { return }
    let unpacker = try LayerUnpacker(creating: temporaryPaths[index], writesContents: !isPresent)
    let actual = try Files.open(store.blobPath(blob), .read).readTar(unpacker.handle)
    guard actual == diffID else { throw ImageError.wrongDiffID(expected: diffID, actual: actual) }
    let directories = try unpacker.finish()
    try Files.open(temporaryDirectoryPropertiesFilePath(index), [.write, .create]).write(
      directories.encoded)
    if isPresent { try Mounts.removeTree(temporaryPaths[index]) }
  }

  /// Creates the metadata layer if the image needs one, and makes everything durable and visible.
  func commit() throws {
    let layers = zip(temporaryPaths, image.diffIDs.map(store.layerPath)).map(FileMove.init)
    let lists = temporaryPaths.indices.map {
      FileMove(
        source: temporaryDirectoryPropertiesFilePath($0),
        target: store.directoryPropertiesFilePath(image.diffIDs[$0]))
    }
    let metadata = FileMove(
      source: workspace.uniquePath(), target: store.metadataLayerPath(image.id))
    if !Files.exists(metadata.target) {
      try Self.makeMetadataLayer(
        at: metadata.source, layers: layers.map(\.currentPath), lists: lists.map(\.currentPath))
    }
    let moves = (lists + layers + [metadata]).filter { Files.exists($0.source) }
    if moves.isEmpty { return }
    try Files.syncFileSystem(of: store.path)
    try store.withLock {
      for move in moves where !Files.exists(move.target) {
        try Files.rename(move.source, to: move.target)
      }
    }
    try Files.syncDirectory(store.metadata)
  }

  private struct FileMove {
    let source: String
    let target: String

    var currentPath: String { Files.exists(target) ? target : source }
  }

  private func temporaryDirectoryPropertiesFilePath(_ index: Int) -> String {
    temporaryPaths[index] + ".directories"
  }

  private static func makeMetadataLayer(at path: String, layers: [String], lists: [String]) throws {
    let directories = try lists.map {
      try LayerDirectoryProperties(decoding: Files.read($0), file: $0)
    }
    let entries = try DirectoryMetadataLayerPlan.computeEntries(for: directories) {
      layer, path, followsLinks in
      try LayerPathResolver(layers[layer]).lookUp(path, followsLinks: followsLinks)
    }
    if entries.isEmpty { return }
    let unpacker = try LayerUnpacker(creating: path, writesContents: false)
    for entry in entries {
      try unpacker.handle(.begin(entry))
      try unpacker.handle(.end)
    }
    _ = try unpacker.finish()
  }
}
