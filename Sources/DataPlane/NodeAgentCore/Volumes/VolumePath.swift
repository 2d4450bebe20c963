/// The paths that a pod names within a volume or a container.
public enum VolumePath {
  /// The longest path that Linux accepts.
  static let bytesMax = 4095

  /// The names between the slashes, without empty ones and `.`.
  public static func parts(_ path: String) -> [String] {
    // By bytes, as the kernel does: a combining mark after a slash hides it among characters.
    path.utf8.split(separator: UInt8(ascii: "/")).map { String(decoding: $0, as: UTF8.self) }
      .filter { $0 != "." }
  }

  static func isAbsolute(_ path: String) -> Bool { path.utf8.first == UInt8(ascii: "/") }

  /// The path in its shortest form; nil where it would not stay within its volume.
  static func relative(_ path: String) -> String? {
    let parts = parts(path)
    let escapes = isAbsolute(path) || parts.contains("..") || path.utf8.contains(0)
    return escapes ? nil : parts.joined(separator: "/")
  }

  /// Like `relative`, but for a file that the node writes: names that begin with `..` are its own.
  static func projected(_ path: String) -> String? {
    relative(path).flatMap { $0.isEmpty || $0.utf8.starts(with: "..".utf8) ? nil : $0 }
  }
}
