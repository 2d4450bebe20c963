public import Base
public import ImageStoreCore
import Linux

extension ImageDirectory {
  /// Imports the images of an OCI or `docker save` archive, which may be compressed. If `file` is
  /// nil, reads standard input. `name` overrides the names in an archive with a single image.
  public func importArchive(
    _ file: String?, as name: ImageReference?, observer: @escaping LayerProgress.Observer
  ) throws(ImageError) -> [ImageCatalogEntry] {
    try withWorkspace(to: "load the archive") { workspace in
      let archive = try ImportedImageArchive(
        Self.seekablePath(file, in: workspace), into: workspace)
      let entries = try archive.indexEntries()
      guard name == nil || Set(entries.map(\.content)).count == 1 else {
        throw ImportedImageArchive.malformedArchiveError(
          "it contains several images, but --name applies to only one; omit --name")
      }
      return try entries.prefix(name == nil ? entries.count : 1).map { entry in
        guard let name = try name ?? entry.name.map(ImageReference.init) else {
          throw ImportedImageArchive.malformedArchiveError(
            "it contains an image without a name; specify one with --name")
        }
        return try ImageInstaller(workspace: workspace, observer: observer)
          .installImage(archive.manifestDescriptor(of: entry.content), as: name)
      }
    }
  }

  /// Returns the path of a seekable file. A pipe is copied, because its first bytes are read twice.
  private static func seekablePath(_ file: String?, in workspace: ImageWorkspace) throws -> String {
    let kind = try file.map { try Files.status($0).kind }
    if let file, kind == .file { return file }
    if kind == .directory {
      throw ImportedImageArchive.malformedArchiveError(
        "it is a directory; create a tar file from it first")
    }
    let path = workspace.uniquePath()
    let copy = try Files.open(path, [.write, .create])
    if let file {
      try Files.open(file, .read).forEachChunk { try copy.write($0) }
    } else {
      while case let part = try StandardStream.input.read(FileDescriptor.chunkBytes), !part.isEmpty
      {
        try copy.write(part)
      }
    }
    return path
  }

  /// Writes images as one tar file that is both an OCI archive and valid input for `docker load`.
  public func exportArchive(
    _ names: [ImageReference], to write: @escaping (Bytes) throws(ImageError) -> Void
  ) throws(ImageError) {
    try withWorkspace(to: "read the images") { workspace in
      let images = try names.map { try prepareExport($0, workspace) }
      let output = StreamingTarWriter(write: write)
      for file in ArchiveIndex.indexFiles(for: images) {
        try output.addFile(file.path, contents: file.contents)
      }
      for path in ["blobs", "blobs/sha256"] {
        try write(TarWriter.directoryHeader(TarPath(path), mode: 0o755))
      }
      let parts = images.flatMap { [$0.blob, $0.manifest.configuration] + $0.manifest.layers }
      var written: Set<BlobDescriptor> = []
      for part in parts where written.insert(part).inserted {
        try output.addFile(ArchiveIndex.path(of: part), copyOf: blobPath(part.digest))
      }
      try write(TarWriter.endOfArchive)
    }
  }

  private func prepareExport(_ name: ImageReference, _ workspace: ImageWorkspace) throws
    -> ArchiveIndex.ExportedImage
  {
    guard let image = try readCatalog().image(named: name) else {
      throw ImageError.unknownImage(name.description)
    }
    try workspace.protectFromCollection(image.contents)
    let text = try readDocument(image.manifest)
    guard case .manifest(let manifest) = try ImageManifest.parse(text, for: .host) else {
      throw ImageError.malformed(blobPath(image.manifest), reason: "it is not an image manifest")
    }
    let saved =
      try ImageManifest.isOCI(text)
      ? workspace.storeBlob(text)
      : workspace.storeManifest(configuration: manifest.configuration, layers: manifest.layers)
    guard case .digest = name.version else { return (name, saved, manifest) }
    // The archive contains one platform, so it is named by the manifest's digest, not the index's.
    return (try ImageReference("\(name.repository)@\(saved.digest)"), saved, manifest)
  }
}
