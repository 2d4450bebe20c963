import Base

/// The mount points in the text of /etc/fstab.
public struct FileSystemTable: Sendable {
  private let mountPoints: [String]

  public init(_ text: String) {
    mountPoints = text.split(byte: "\n").compactMap { line in
      let fields = line.utf8.split { " \t\r".utf8.contains($0) }.map { String(Substring($0)) }
      guard fields.count >= 2, !fields[0].hasPrefix(bytes: "#"), fields[1].hasPrefix(bytes: "/")
      else { return nil }
      let path = fields[1].replacing(bytes: #"\040"#, with: " ")
      return path.split(byte: "/").map { "/" + $0 }.joined()
    }
  }

  /// Returns the mount points that contain a path, except for the root directory.
  public func mountPoints(containing path: String) -> [String] {
    mountPoints.filter { !$0.isEmpty && (path + "/").hasPrefix(bytes: $0 + "/") }
  }
}
