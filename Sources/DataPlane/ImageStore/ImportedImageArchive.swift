import Base
import ImageStoreCore
import Linux

/// An archive whose files have been stored as blobs. Its file names are never used as disk paths.
struct ImportedImageArchive {
  private let workspace: ImageWorkspace
  private var files: [TarPath: BlobDescriptor] = [:]
  /// The links in the archive. `docker save` writes a duplicate layer as a link.
  private var links: [TarPath: TarPath] = [:]

  init(_ path: String, into workspace: ImageWorkspace) throws {
    self.workspace = workspace
    var current: (path: TarPath, partialBlob: PartialBlob)?
    _ = try Files.open(path, .read).readTar { event in
      switch event {
      case .begin(let entry):
        switch entry.kind {
        case .file: current = (entry.path, try PartialBlob(workspace.uniquePath()))
        case .symbolicLink(let target):
          links[entry.path] = TarPath(
            bytes: Bytes(joining: [entry.path.parent.bytes, "/", target]))
        case .hardLink(let target): links[entry.path] = target
        case .directory, .characterDevice, .blockDevice, .fifo: break
        }
      case .contents(let part): try current?.partialBlob.append(part)
      case .hole:
        throw Self.malformedArchiveError(
          "it contains a sparse file; create it without the tar option --sparse")
      case .end:
        if let (path, partialBlob) = current.take() {
          files[path] = try workspace.storeBlob(partialBlob)
        }
      }
    }
  }

  static func malformedArchiveError(_ reason: String) -> ImageError {
    .malformed("the archive", reason: reason)
  }

  func indexEntries() throws -> [ArchiveIndex.ImageEntry] {
    let entries =
      try readDocument(ArchiveIndex.ociPath).map(ArchiveIndex.parseEntries(oci:))
      ?? readDocument(ArchiveIndex.dockerPath).map(ArchiveIndex.parseEntries(docker:)) ?? []
    if entries.isEmpty {
      throw Self.malformedArchiveError(
        "it has no index.json or manifest.json that lists an image; create the archive with "
          + "'docker save' or 'keelson image save'")
    }
    return entries
  }

  func manifestDescriptor(of content: ArchiveIndex.ImageContent) throws -> BlobDescriptor {
    switch content {
    case .manifest(let blob): blob
    case .files(let configuration, let layers):
      try workspace.storeManifest(
        configuration: blobDescriptor(configuration), layers: layers.map(blobDescriptor))
    }
  }

  private func readDocument(_ name: String) throws -> Bytes? {
    try files[TarPath(name)].map { try workspace.directory.readDocument($0.digest) }
  }

  private func blobDescriptor(_ name: String) throws -> BlobDescriptor {
    let path = TarPath(name)
    guard let blob = files[links[path] ?? path] else {
      throw Self.malformedArchiveError(
        "it does not contain \(path), which the image requires; export the image again")
    }
    return blob
  }
}
