import Base

extension StringProtocol where SubSequence == Substring {
  /// Splits at the first separator. `tail` is nil if there is no separator.
  public func splitOnce(at separator: Unicode.Scalar) -> (head: String, tail: String?) {
    guard let (head, tail) = split(atFirst: separator) else { return (String(self), nil) }
    return (String(head), String(tail))
  }
}

/// Joins paths without accessing the file system.
enum ComposePath {
  /// Returns an absolute path without `.` and `..`. `directory` must be absolute.
  static func resolve(_ path: String, in directory: String) -> String {
    var parts: [Substring] = []
    for part in (path.hasPrefix(bytes: "/") ? path : "\(directory)/\(path)").split(byte: "/") {
      if part == ".." { _ = parts.popLast() } else if part != "." { parts.append(part) }
    }
    return "/" + parts.joined(separator: "/")
  }

  static func directory(of path: String) -> String { resolve("..", in: path) }
}

extension Sequence {
  /// Returns the elements in order, keeping only the first element for each key.
  public func distinct<Key: Hashable>(by key: (Element) -> Key) -> [Element] {
    var seen: Set<Key> = []
    return filter { seen.insert(key($0)).inserted }
  }
}
