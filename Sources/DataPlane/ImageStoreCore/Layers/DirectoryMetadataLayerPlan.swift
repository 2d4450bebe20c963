import Base

/// Computes the metadata layer of an image: an additional top layer that contains only directories.
///
/// A directory that a layer contains only implicitly inherits its mode, owner and extended
/// attributes from the lower layers, as in containerd. The result depends on the image, but
/// unpacked layers are shared between images, so they are not modified. overlayfs takes a
/// directory's metadata from the highest layer that has the directory.
public struct DirectoryMetadataLayerPlan {
  /// The layers, the lowest first.
  private let layers: [LayerDirectoryProperties]
  private let lookUp: LookUp
  /// For each layer, the implicit directories whose inherited metadata differs from that on disk.
  private var inherited: [[TarPath: TarEntry]]
  /// The layers that overlayfs merges for a directory, the highest first.
  private var merged: [TarPath: [Int]]

  public enum LookupResult: Equatable, Sendable {
    case nothing
    /// The entry has the directory's path without symbolic links, and no extended attributes.
    case directory(TarEntry)
    /// Another type of file, or a whiteout, at the path or at one of its parents.
    case other
  }

  /// Looks up a path in the layer with the given index. Symbolic links resolve within that layer.
  public typealias LookUp = (_ layer: Int, _ path: TarPath, _ followsLinks: Bool) throws ->
    LookupResult

  private static let setGroupID: UInt32 = 0o2000

  /// Returns the entries of the metadata layer, parents first. Most images need none.
  public static func computeEntries(
    for layers: [LayerDirectoryProperties], lookUp: @escaping LookUp
  ) throws -> [TarEntry] {
    var plan = DirectoryMetadataLayerPlan(
      layers: layers, lookUp: lookUp, inherited: layers.map { _ in [:] },
      merged: [.root: layers.indices.reversed()])
    for layer in layers.indices.dropFirst() {
      let implicit = layers[layer].properties.filter { $0.value.isImplicit }
      for path in implicit.keys.sorted() { try plan.inheritDirectoryMetadata(path, in: layer) }
    }
    var entries: [TarPath: TarEntry] = [:]
    for layer in layers.indices {
      // The metadata layer must also contain the lowest layer's directories that have whiteouts:
      // overlayfs omits whiteouts from a listing only if several layers have the directory.
      // containerd creates no whiteouts in the lowest layer.
      let listed = layer == 0 ? layers[0].properties.filter { $0.value.hasWhiteouts } : [:]
      for path in Array(plan.inherited[layer].keys) + Array(listed.keys) {
        guard try plan.mergedLayerIndexes(of: path).first == layer else { continue }
        var next = path
        while !next.isRoot, entries[next] == nil, let top = plan.merged[next]?.first {
          entries[next] = try plan.directoryEntry(next, in: top)
          next = next.parent
        }
      }
    }
    return entries.values.sorted { $0.path < $1.path }
  }

  /// Computes the metadata of an implicit directory. That of its parent is already known.
  private mutating func inheritDirectoryMetadata(_ path: TarPath, in layer: Int) throws {
    guard let onDisk = try directoryEntry(path, in: layer) else { return }
    var result = onDisk
    // mkdir(2) takes the group from a parent that has the set-group-ID bit.
    if let parent = inherited[layer][path.parent], parent.mode & Self.setGroupID != 0 {
      result.group = parent.group
    }
    for lower in (0..<layer).reversed() {
      let found = try lookUp(lower, path, true)
      if found == .nothing { continue }
      if case .directory(let entry) = found {
        result = addingMetadata(entry, in: lower)
        (result.path, result.modified) = (path, onDisk.modified)
      }
      break
    }
    if result != onDisk { inherited[layer][path] = result }
  }

  private func directoryEntry(_ path: TarPath, in layer: Int) throws -> TarEntry? {
    guard case .directory(let entry) = try lookUp(layer, path, false) else { return nil }
    return addingMetadata(entry, in: layer)
  }

  /// Adds the metadata that lstat(2) does not report.
  private func addingMetadata(_ entry: TarEntry, in layer: Int) -> TarEntry {
    var entry = entry
    entry.attributes = layers[layer][entry.path].attributes
    return inherited[layer][entry.path] ?? entry
  }

  /// Looks up a path as overlayfs does. The result is empty unless a container sees a directory.
  private mutating func mergedLayerIndexes(of path: TarPath) throws -> [Int] {
    var unknown: [TarPath] = []
    var known = path
    while merged[known] == nil {
      unknown.append(known)
      known = known.parent
    }
    for next in unknown.reversed() {
      var result: [Int] = []
      for layer in merged[next.parent] ?? [] {
        let found = try lookUp(layer, next, false)
        if found == .nothing { continue }
        if found != .other { result.append(layer) }
        if found == .other || layers[layer][next].isOpaque { break }
      }
      merged[next] = result
    }
    return merged[path] ?? []
  }
}
