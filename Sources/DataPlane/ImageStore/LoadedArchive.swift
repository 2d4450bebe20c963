import Base
import ImageStoreCore
import Linux

/// An archive whose files have been stored as blobs. Its file names are never used as disk paths.
struct LoadedArchive {
  private let workspace: Workspace
  private var files: [TarPath: Descriptor] = [:]
  /// The links in the archive. `docker save` writes a duplicate layer as a link.
  private var links: [TarPath: TarPath] = [:]

  init(_ path: String, into workspace: Workspace) throws {
    self.workspace = workspace
    var current: (path: TarPath, draft: BlobDraft)?
    _ = try Files.open(path, .read).readTar { event in
      switch event {
      case .begin(let entry):
        switch entry.kind {
        case .file: current = (entry.path, try BlobDraft(workspace.uniquePath()))
        case .symbolicLink(let target):
          links[entry.path] = TarPath(
            bytes: Bytes(joining: [entry.path.parent.bytes, "/", target]))
        case .hardLink(let target): links[entry.path] = target
        case .directory, .characterDevice, .blockDevice, .fifo: break
        }
      case .contents(let part): try current?.draft.append(part)
      case .hole:
        throw Self.failure("it contains a sparse file; create it without the tar option --sparse")
      case .end:
        if let (path, draft) = current.take() { files[path] = try workspace.store(draft) }
      }
    }
  }

  static func failure(_ reason: String) -> ImageError { .malformed("the archive", reason: reason) }

  func entries() throws -> [ArchiveIndex.Entry] {
    let entries =
      try document(ArchiveIndex.ociPath).map(ArchiveIndex.entries(oci:))
      ?? document(ArchiveIndex.dockerPath).map(ArchiveIndex.entries(docker:)) ?? []
    if entries.isEmpty {
      throw Self.failure(
        "it has no index.json or manifest.json that lists an image; create the archive with "
          + "'docker save' or 'keelson image save'")
    }
    return entries
  }

  func manifest(of content: ArchiveIndex.Content) throws -> Descriptor {
    switch content {
    case .manifest(let blob): blob
    case .files(let configuration, let layers):
      try workspace.storeManifest(configuration: file(configuration), layers: layers.map(file))
    }
  }

  private func document(_ name: String) throws -> Bytes? {
    try files[TarPath(name)].map { try workspace.directory.readDocument($0.digest) }
  }

  private func file(_ name: String) throws -> Descriptor {
    let path = TarPath(name)
    guard let blob = files[links[path] ?? path] else {
      throw Self.failure(
        "it does not contain \(path), which the image requires; export the image again")
    }
    return blob
  }
}
