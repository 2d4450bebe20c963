public import Base

/// Identifies one of a session's links, which are its connections into the pod.
public struct PodConnectionID: Hashable, Sendable {
  let number: UInt32

  init(_ number: UInt32) {
    self.number = number
  }
}

/// The destination of a link.
public enum PodConnectionTarget: Hashable, Sendable {
  case supervisor
  /// A TCP port of the pod's localhost.
  case port(UInt16)
}

/// An operation that the I/O layer performs on a link.
public enum PodConnectionCommand: Hashable, Sendable {
  /// Other commands may follow before the connection is established.
  case connect(PodConnectionTarget)
  case send(Bytes)
  /// Half-closes the link, and continues to read for a while.
  case endOutput
  /// Closes the link after the pending data. No event follows.
  case disconnect
}

/// An event on a link.
public enum PodConnectionEvent: Hashable, Sendable {
  case unreachable(reason: String)
  case received(Bytes)
  /// The peer has half-closed the link: it sends no more, but may still read.
  case ended
  case closed
}
