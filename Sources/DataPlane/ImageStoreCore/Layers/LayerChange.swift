import Base

/// The meaning of one entry of a layer's tar (OCI image specification, layer.md).
public enum LayerChange: Equatable, Sendable {
  case add(TarEntry)
  /// Hides the file or directory that lower layers have at this path.
  case whiteout(TarPath)
  /// Hides the contents that lower layers have in this directory.
  case opaque(TarPath)

  private static let prefix: Bytes = ".wh."
  /// containerd replaces times before 1970 or after this one, in the year 2262, with zero.
  private static let timeMax = Duration.nanoseconds(Int64.max)

  public init(_ entry: TarEntry) throws(ImageError) {
    let path = entry.path
    if path.name == ".wh..wh..opq" {
      self = .opaque(path.parent)
    } else if path.name.hasPrefix(Self.prefix) {
      let name = path.name.dropFirst(Self.prefix.count)
      guard !name.isEmpty, name != ".", name != ".." else {
        throw .malformedTar(
          "\(path) is not a valid whiteout file (a marker for a deleted file); rebuild the image")
      }
      self = .whiteout(path.parent.appending(name))
    } else {
      guard entry.kind == .directory || !path.isRoot else {
        throw .malformedTar("the entry for the root path (/) is not a directory; rebuild the image")
      }
      var entry = entry
      // Trusted attributes control overlayfs, and SELinux labels are those of the build host.
      entry.attributes = entry.attributes.filter { name, _ in
        !name.hasPrefix("trusted.") && name != "security.selinux"
      }
      if entry.modified < .zero || entry.modified > Self.timeMax { entry.modified = .zero }
      self = .add(entry)
    }
  }
}
