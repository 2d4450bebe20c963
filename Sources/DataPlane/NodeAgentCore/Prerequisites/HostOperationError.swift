/// The failure of an operation on the host. Callers do not distinguish kinds: the operation is
/// retried, and the pod's status shows the message in the meantime.
public struct HostOperationError: Error, Hashable, Sendable, CustomStringConvertible {
  public var message: String

  public init(_ message: String) {
    self.message = message
  }

  public var description: String { message }
}
