/// Validates and normalizes the paths that a pod specifies within a volume or a container.
public enum VolumePath {
  /// The longest path that Linux accepts.
  static let bytesMax = 4095

  /// Returns the path components, without empty ones and `.`.
  public static func components(_ path: String) -> [String] {
    // Split by bytes, like the kernel: a slash and a following combining mark are one `Character`.
    path.utf8.split(separator: UInt8(ascii: "/")).map { String(decoding: $0, as: UTF8.self) }
      .filter { $0 != "." }
  }

  static func isAbsolute(_ path: String) -> Bool { path.utf8.first == UInt8(ascii: "/") }

  /// Returns the normalized path, or nil if it would escape its volume.
  static func normalizedRelativePath(_ path: String) -> String? {
    let parts = components(path)
    let escapes = isAbsolute(path) || parts.contains("..") || path.utf8.contains(0)
    return escapes ? nil : parts.joined(separator: "/")
  }

  /// Like `normalizedRelativePath`, but for a file that the node writes. Names that start with `..`
  /// are reserved.
  static func normalizedProjectedPath(_ path: String) -> String? {
    normalizedRelativePath(path).flatMap {
      $0.isEmpty || $0.utf8.starts(with: "..".utf8) ? nil : $0
    }
  }
}
