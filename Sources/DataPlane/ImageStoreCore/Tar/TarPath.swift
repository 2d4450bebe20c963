public import Base

/// A normalized path below the root of an archive. It is a sequence of bytes, as on Linux, and need
/// not be valid UTF-8. A directory sorts before its contents.
public struct TarPath: Hashable, Comparable, Sendable, CustomStringConvertible {
  /// The components, separated by slashes. No component is empty, `.` or `..`, or contains a zero.
  public private(set) var bytes = Bytes()

  public static let root = TarPath("")
  private static let slash = UInt8(ascii: "/")

  public init(_ text: String) { self.init(bytes: Bytes(text)) }

  /// Normalizes a path. A `..` at the root refers to the root, as it does in a container.
  public init(bytes: Bytes) {
    var normalized: [Bytes] = []
    for part in Self.components(of: bytes.beforeZero) where part != "." {
      if part == ".." { _ = normalized.popLast() } else { normalized.append(part) }
    }
    self.bytes = Bytes(Array(normalized.map(\.array).joined(separator: [Self.slash])))
  }

  /// Splits a path at its slashes, and keeps the components `.` and `..`.
  public static func components(of path: Bytes) -> [Bytes] {
    path.array.split(separator: slash).map { Bytes(Array($0)) }
  }

  public static func < (left: TarPath, right: TarPath) -> Bool { left.bytes < right.bytes }

  public var parts: [Bytes] { Self.components(of: bytes) }

  public var isRoot: Bool { bytes.isEmpty }

  /// The root is its own parent.
  public var parent: TarPath {
    var parent = self
    parent.bytes = bytes.prefix(max(0, nameOffset - 1))
    return parent
  }

  /// The last component, or `.` for the root.
  public var name: Bytes { isRoot ? "." : bytes.dropFirst(nameOffset) }

  /// Returns the path of an entry in this directory. `name` must be a valid component.
  public func appending(_ name: Bytes) -> TarPath {
    var child = self
    child.bytes = isRoot ? name : Bytes(joining: [bytes, "/", name])
    return child
  }

  public var description: String { isRoot ? "." : bytes.text }

  private var nameOffset: Int {
    var offset = bytes.count
    while offset > 0, bytes[offset - 1] != Self.slash { offset -= 1 }
    return offset
  }
}
