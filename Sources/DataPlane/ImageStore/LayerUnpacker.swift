import Base
import ImageStoreCore
import Linux

/// Writes the entries of a layer's tar to a directory that overlayfs can use as a lower layer.
///
/// No entry can affect a file outside that directory: `LayerPathResolver` resolves the parent of
/// each entry, and no call follows a symbolic link in the last component.
final class LayerUnpacker {
  private let tree: LayerPathResolver
  private let writesContents: Bool
  /// The entry between its `begin` and `end` events, and its parent directory.
  private var current: (entry: TarEntry, parent: LayerPathResolver.OpenLayerDirectory)?
  private var file: FileDescriptor?
  private var fileOffset: UInt64 = 0
  /// The most recently resolved directory. Consecutive entries usually have the same parent.
  private var cached: (path: TarPath, directory: LayerPathResolver.OpenLayerDirectory)?
  /// The properties of each directory. The paths here and in `times` contain no symbolic links.
  private var properties: [TarPath: LayerDirectoryProperties.DirectoryProperties] = [:]
  /// The modification time of each directory. `finish` sets these, because creating an entry
  /// changes the time of its directory.
  private var times: [TarPath: Duration] = [:]
  private var directoryBytes = 0

  /// The limit for the memory that describes the directories of one layer.
  private static let directoryBytesMax = 256 << 20

  /// Without `writesContents`, all regular files are left empty.
  init(creating path: String, writesContents: Bool) throws(Errno) {
    try Files.makeDirectory(path)
    try Files.setMode(path, 0o755)
    tree = try LayerPathResolver(path)
    self.writesContents = writesContents
  }

  func handle(_ event: TarReader.Event) throws {
    switch event {
    case .begin(let entry):
      let change = try LayerChange(entry)
      try Self.addingPathToErrors(entry.path) { try apply(change) }
    case .contents(let part):
      if writesContents { try file?.write(part, at: fileOffset) }
      fileOffset += UInt64(part.count)
    case .hole(let sizeBytes):
      fileOffset += UInt64(sizeBytes)
      try file?.truncate(to: fileOffset)
    case .end:
      file = nil
      fileOffset = 0
      guard let (entry, parent) = current.take() else { return }
      try Self.addingPathToErrors(entry.path) {
        try parent.withEntry(entry.path.name) { try Self.setMetadata(of: $0, to: entry) }
      }
    }
  }

  /// Completes the layer after its last entry.
  func finish() throws -> LayerDirectoryProperties {
    for (path, time) in times {
      // A later entry may have replaced the directory.
      try tree.openIfExists(path)?.withEntry(".") { try $0.setTimes(time) }
    }
    return LayerDirectoryProperties(properties)
  }

  private static func addingPathToErrors(_ path: TarPath, _ body: () throws -> Void) throws {
    do {
      try body()
    } catch let error as Errno where !error.isDiskFull {
      throw ImageError.host(
        action: "unpack /\(path) from an image layer", reason: error.description)
    }
  }

  private func apply(_ change: LayerChange) throws {
    switch change {
    case .add(let entry):
      // As in containerd, an image cannot set the mode or the owner of the root directory.
      if entry.path.isRoot { return }
      let parent = try openOrCreateDirectory(entry.path.parent)
      let path = parent.path.appending(entry.path.name)
      try parent.withEntry(path.name) { try create(entry, at: $0, path: path) }
      current = (entry, parent)
    case .opaque(let path):
      guard try !isDirectoryReplaced(path) else { return }
      try openOrCreateDirectory(path).withEntry(".") { try makeOpaque($0, path: path) }
    case .whiteout(let path):
      guard try !isDirectoryReplaced(path.parent) else { return }
      // A whiteout hides only the files of lower layers, never an entry of its own layer.
      try openOrCreateDirectory(path.parent).withEntry(path.name) { destination in
        let existing = try destination.status()?.kind
        if existing == .directory { try makeOpaque(destination, path: path) }
        guard existing == nil else { return }
        try destination.makeNode(.characterDevice)
        properties[path.parent]?.hasWhiteouts = true
      }
    }
  }

  /// Returns whether this layer has replaced the directory, or a parent, with another type of file.
  /// Some builders then add whiteouts for its contents, which must not affect a link's target.
  private func isDirectoryReplaced(_ path: TarPath) throws -> Bool {
    try tree.lookUp(path, followsLinks: false) == .other
  }

  private func create(_ entry: TarEntry, at destination: RawDirectoryEntry, path: TarPath) throws {
    let existing = try destination.status()?.kind
    let isMerged = existing == .directory && entry.kind == .directory
    if existing != nil, !isMerged {
      try destination.remove()
      cached = nil
    }
    switch entry.kind {
    case .file: file = try destination.open([.write, .create, .exclusive])
    case .directory:
      if !isMerged { try makeDirectory(destination, path: path, isOpaque: existing != nil) }
      try enforceDirectorySizeLimit(
        bytes: entry.attributes.reduce(0) { $0 + $1.key.count + $1.value.count })
      properties[path]?.isImplicit = false
      // Copy the bytes to avoid retaining the whole PAX header.
      for (name, value) in entry.attributes {
        properties[path]?.attributes[Bytes(name.array)] = Bytes(value.array)
      }
      times[path] = entry.modified
    case .symbolicLink(let target): try destination.makeSymbolicLink(to: target)
    case .hardLink(let target):
      try tree.resolveDirectory(target.parent).withEntry(target.name) {
        try destination.makeHardLink(to: $0)
      }
    case .characterDevice(let major, let minor):
      try destination.makeNode(.characterDevice, major: major, minor: minor)
    case .blockDevice(let major, let minor):
      try destination.makeNode(.blockDevice, major: major, minor: minor)
    case .fifo: try destination.makeNode(.fifo)
    }
  }

  /// The owner is set first, because changing it clears the set-user-ID bit and capabilities. As in
  /// containerd, the entry of a hard link overrides the metadata of its target.
  private static func setMetadata(of destination: RawDirectoryEntry, to entry: TarEntry)
    throws(Errno)
  {
    try destination.setOwner(user: entry.user, group: entry.group)
    for (name, value) in entry.attributes {
      do throws(Errno) { try destination.setAttribute(name, to: value) } catch {
        // Linux rejects attributes of other systems, and user attributes on links and devices.
        let isMisplaced = error == .notPermitted && name.hasPrefix("user.")
        guard error == .notSupported || isMisplaced else { throw error }
      }
    }
    // The target of a hard link can be a symbolic link too.
    if try destination.status()?.kind != .link { try destination.setMode(entry.mode) }
    if entry.kind != .directory { try destination.setTimes(entry.modified) }
  }

  /// Opens a directory, and creates the components for which the tar had no entry so far.
  private func openOrCreateDirectory(_ path: TarPath) throws -> LayerPathResolver.OpenLayerDirectory
  {
    if let cached, cached.path == path { return cached.directory }
    let found = try tree.resolveDirectory(path) { [self] destination, path, isWhiteout in
      if isWhiteout { try destination.remove() }
      try makeDirectory(destination, path: path, isOpaque: isWhiteout)
      try destination.setMode(0o755)
      properties[path]?.isImplicit = true
    }
    cached = (path, found)
    return found
  }

  /// A directory that replaces a whiteout or a file must be opaque to keep lower layers hidden.
  private func makeDirectory(_ destination: RawDirectoryEntry, path: TarPath, isOpaque: Bool) throws
  {
    try enforceDirectorySizeLimit(bytes: 128 + path.bytes.count)
    try destination.makeDirectory()
    (properties[path], times[path]) = (LayerDirectoryProperties.DirectoryProperties(), nil)
    if isOpaque { try makeOpaque(destination, path: path) }
  }

  private func makeOpaque(_ destination: RawDirectoryEntry, path: TarPath) throws(Errno) {
    try destination.setAttribute("trusted.overlay.opaque", to: "y")
    properties[path]?.isOpaque = true
  }

  private func enforceDirectorySizeLimit(bytes: Int) throws(ImageError) {
    directoryBytes += bytes
    guard directoryBytes <= Self.directoryBytesMax else {
      throw .malformed(
        "an image layer",
        reason: "the metadata of its directories exceeds \(Self.directoryBytesMax >> 20) MiB; "
          + "split it into several layers")
    }
  }
}
