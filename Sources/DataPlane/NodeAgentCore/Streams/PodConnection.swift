public import Base

/// Identifies one of the connections that a `StreamSession` opens into a pod.
public struct PodConnectionID: Hashable, Sendable {
  let number: UInt32

  init(_ number: UInt32) {
    self.number = number
  }
}

/// The destination of a connection into a pod.
public enum PodConnectionTarget: Hashable, Sendable {
  case supervisor
  /// A TCP port of the pod's localhost.
  case port(UInt16)
}

/// An operation that the caller of a `StreamSession` performs on a connection into a pod.
public enum PodConnectionCommand: Hashable, Sendable {
  /// Other commands may follow before the connection is established.
  case connect(PodConnectionTarget)
  case send(Bytes)
  /// Half-closes the connection, and continues to read for a while.
  case endOutput
  /// Closes the connection after sending the pending data. No event follows.
  case disconnect
}

/// An event on a connection into a pod.
public enum PodConnectionEvent: Hashable, Sendable {
  case unreachable(reason: String)
  case received(Bytes)
  /// The peer has half-closed the connection: it sends no more, but may still read.
  case ended
  case closed
}
