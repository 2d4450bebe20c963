public import Base

/// The metadata of one file in a tar archive.
public struct TarEntry: Hashable, Sendable {
  public var path: TarPath
  public var kind: Kind
  /// Permission bits, 0...0o7777.
  public var mode: UInt32
  public var user: UInt32
  public var group: UInt32
  /// The modification time, since the Unix epoch.
  public var modified = Duration.zero
  public var attributes: [Bytes: Bytes] = [:]

  public enum Kind: Hashable, Sendable {
    case file(sizeBytes: Int64)
    case directory
    case symbolicLink(to: Bytes)
    case hardLink(to: TarPath)
    case characterDevice(major: UInt32, minor: UInt32)
    case blockDevice(major: UInt32, minor: UInt32)
    case fifo
  }

  public init(path: TarPath, kind: Kind, mode: UInt32, user: UInt32 = 0, group: UInt32 = 0) {
    (self.path, self.kind, self.mode, self.user, self.group) = (path, kind, mode, user, group)
  }
}
