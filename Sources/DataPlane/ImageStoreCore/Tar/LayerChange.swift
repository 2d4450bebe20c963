import Base

/// The meaning of one entry of a layer's tar (OCI image specification, layer.md).
public enum LayerChange: Equatable, Sendable {
  case add(TarEntry)
  /// The lower layers' file or folder at this path is gone.
  case whiteout(TarPath)
  /// This folder shows nothing of what the lower layers have in it.
  case opaque(TarPath)

  private static let prefix = ".wh.".utf8

  public init(_ entry: TarEntry) throws(ImageError) {
    let path = entry.path
    if path.name == ".wh..wh..opq" {
      self = .opaque(path.parent)
    } else if path.name.utf8.starts(with: Self.prefix) {
      let name = String(decoding: Array(path.name.utf8).dropFirst(Self.prefix.count), as: UTF8.self)
      guard !["", ".", ".."].contains(name) else {
        throw .tar(
          "\(path) is not a valid whiteout file (a marker for a deleted file); rebuild the image")
      }
      self = .whiteout(TarPath("\(path.parent)/\(name)"))
    } else {
      guard entry.kind == .folder || !path.parts.isEmpty else {
        throw .tar("the entry for the root path (/) is not a directory; rebuild the image")
      }
      var entry = entry
      // Trusted attributes steer overlayfs, and SELinux labels are those of the builder's host.
      entry.attributes = entry.attributes.filter { name, _ in
        !name.utf8.starts(with: "trusted.".utf8) && name != "security.selinux"
      }
      self = .add(entry)
    }
  }
}
