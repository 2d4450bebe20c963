internal import CLinux

/// A block or character device file.
public struct DeviceNode: Hashable, Sendable {
  public let isBlock: Bool
  public let major: UInt32
  public let minor: UInt32
  public let mode: UInt32
  public let user: UInt32
  public let group: UInt32

  /// Returns nil if the path is anything else, including a link to a device.
  public init?(at path: String) {
    var node = clinux_device_node()
    // Safety: the call reads the path and fills the local value.
    guard unsafe clinux_device_node_at(path, &node) == 1 else { return nil }
    isBlock = node.is_block != 0
    (major, minor, mode, user, group) = (node.major, node.minor, node.mode, node.uid, node.gid)
  }
}
