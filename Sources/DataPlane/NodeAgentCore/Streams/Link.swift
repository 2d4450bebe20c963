public import Base

/// Numbers a session's links, which are its connections into the pod.
public struct LinkID: Hashable, Sendable {
  let number: UInt32

  init(_ number: UInt32) {
    self.number = number
  }
}

/// The far end of a link.
public enum LinkTarget: Hashable, Sendable {
  case supervisor
  /// A TCP port of the pod's localhost.
  case port(UInt16)
}

/// Something that the shell does with a link.
public enum LinkCommand: Hashable, Sendable {
  /// The other commands may follow before the connection stands.
  case connect(LinkTarget)
  case send(Bytes)
  /// Sends no more, and goes on reading for a while.
  case endOutput
  /// Ends the link behind what was sent; no event follows.
  case disconnect
}

/// Something that happened on a link.
public enum LinkEvent: Hashable, Sendable {
  case unreachable(reason: String)
  case received(Bytes)
  /// The far end sends no more, and may still read.
  case ended
  case closed
}
