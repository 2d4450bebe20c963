/// The ID of a store member, as in etcd: non-zero, and printed in hexadecimal.
public struct NodeID: Hashable, Comparable, Sendable, CustomStringConvertible {
  public let value: UInt64

  public init(_ value: UInt64) {
    self.value = value
  }

  public static func < (left: NodeID, right: NodeID) -> Bool { left.value < right.value }

  public var description: String { String(value, radix: 16) }
}

/// The transport between members. Frames on one connection arrive in order and at most once, and
/// are lost if the connection fails. There is no order between peers. Received frames are delivered
/// as events.
public protocol Network: AnyObject {
  /// Queues a frame, given as pieces that may be shared with frames to other peers. Drops it if the
  /// peer is not connected or its queue is full.
  func send(_ frame: [Bytes], to peer: NodeID)
}
