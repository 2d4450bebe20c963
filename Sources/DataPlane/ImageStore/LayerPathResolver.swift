import Base
import ImageStoreCore
import Linux

/// Resolves paths in an unpacked layer, with the layer as the root directory.
///
/// The kernel never follows a symbolic link here, so no path can escape the layer.
final class LayerPathResolver {
  private let root: FileDescriptor

  /// An open directory, and its path without symbolic links.
  final class OpenLayerDirectory {
    let path: TarPath
    private let descriptor: FileDescriptor

    fileprivate init(_ path: TarPath, descriptor: consuming FileDescriptor) {
      self.path = path
      self.descriptor = descriptor
    }

    /// Calls `body` with an entry of this directory, which stays open during the call.
    func withEntry<Value>(_ name: Bytes, _ body: (RawDirectoryEntry) throws -> Value) rethrows
      -> Value
    {
      defer { withExtendedLifetime(self) {} }
      return try body(RawDirectoryEntry(name, in: descriptor))
    }
  }

  /// Creates a missing directory. `isWhiteout` is true if a whiteout exists at that path.
  typealias Create = (RawDirectoryEntry, TarPath, _ isWhiteout: Bool) throws -> Void

  /// The error ELOOP, which is returned if a path contains a symbolic link.
  private static let symbolicLinkFound = Errno(rawValue: 40)
  /// The maximum number of symbolic links that Linux follows in one path.
  private static let linksMax = 40

  init(_ path: String) throws(Errno) {
    root = try Files.open(path, [.read, .directory])
  }

  /// Opens a directory, or returns nil if a component is missing or is not a directory itself.
  func openIfExists(_ path: TarPath) throws(Errno) -> OpenLayerDirectory? {
    do throws(Errno) { return try openDirectory(path) } catch {
      guard [.notFound, .notDirectory, Self.symbolicLinkFound].contains(error) else { throw error }
      return nil
    }
  }

  /// Opens a directory, following symbolic links. Without `create`, a missing one is an error.
  func resolveDirectory(_ path: TarPath, create: Create? = nil) throws -> OpenLayerDirectory {
    if let found = try openIfExists(path) { return found }
    var (current, links) = (try openDirectory(.root), 0)
    var pending = Array(path.parts.reversed())
    while let name = pending.popLast() {
      if name == "." { continue }
      let next = name == ".." ? current.path.parent : current.path.appending(name)
      let target: Bytes? = try current.withEntry(name) { entry in
        let kind = name == ".." ? .directory : try entry.status()?.kind
        if kind == .link { return try entry.linkTarget() }
        if kind == nil || kind == .characterDevice { try create?(entry, next, kind != nil) }
        return nil
      }
      guard let target else {
        current = try openDirectory(next)
        continue
      }
      links += 1
      guard links <= Self.linksMax else { throw Self.symbolicLinkFound }
      if target.array.first == UInt8(ascii: "/") { current = try openDirectory(.root) }
      pending += TarPath.components(of: target).reversed()
    }
    return current
  }

  func lookUp(_ path: TarPath, followsLinks: Bool) throws -> DirectoryMetadataLayerPlan.LookupResult
  {
    let directory: OpenLayerDirectory
    do {
      directory = try followsLinks ? resolveDirectory(path) : openDirectory(path)
    } catch let error as Errno {
      if error == .notFound { return .nothing }
      guard error == .notDirectory || error == Self.symbolicLinkFound else { throw error }
      return .other
    }
    guard let status = try directory.withEntry(".", { try $0.status() }) else { return .nothing }
    var entry = TarEntry(
      path: directory.path, kind: .directory, mode: status.mode, user: status.owner,
      group: status.group)
    entry.modified = .nanoseconds(status.modifiedNanoseconds)
    return .directory(entry)
  }

  /// Opens a directory whose path contains no symbolic link.
  func openDirectory(_ path: TarPath) throws(Errno) -> OpenLayerDirectory {
    OpenLayerDirectory(
      path, descriptor: try RawDirectoryEntry.openDirectory(path.bytes, below: root))
  }
}
