public import Base

/// All that a tar says about one file, apart from its contents.
public struct TarEntry: Hashable, Sendable {
  public var path: TarPath
  public var kind: Kind
  /// Permission bits, 0...0o7777.
  public var mode: UInt32
  public var user: UInt32 = 0
  public var group: UInt32 = 0
  /// The time of the last change, from 1970.
  public var modified = Duration.zero
  /// Extended attributes by name.
  public var attributes: [String: Bytes] = [:]

  public enum Kind: Hashable, Sendable {
    case file(sizeBytes: Int64)
    case folder
    case symbolicLink(to: String)
    case hardLink(to: TarPath)
    case characterDevice(major: UInt32, minor: UInt32)
    case blockDevice(major: UInt32, minor: UInt32)
    case fifo
  }
}

/// A path below an archive's root. No part is empty, `.` or `..`, or holds a slash or a zero.
public struct TarPath: Hashable, Sendable, CustomStringConvertible {
  public private(set) var parts: [String] = []

  /// A `..` at the root stays at the root, as it does in a container.
  public init(_ text: String) {
    // Bytes are split, since a slash and a combining mark behind it would be one Character.
    for bytes in Array(text.utf8.prefix { $0 != 0 }).split(separator: UInt8(ascii: "/")) {
      switch String(decoding: bytes, as: UTF8.self) {
      case ".": break
      case "..": _ = parts.popLast()
      case let part: parts.append(part)
      }
    }
  }

  /// The root is its own parent.
  public var parent: TarPath {
    var parent = self
    _ = parent.parts.popLast()
    return parent
  }

  /// The last part, or `.` for the root.
  public var name: String { parts.last ?? "." }

  public var description: String { parts.isEmpty ? "." : parts.joined(separator: "/") }
}
