/// A step that the host could not take for a pod. Nobody decides by its kind: the step is tried
/// again, and the pod's status shows the message meanwhile.
public struct HostFailure: Error, Hashable, Sendable, CustomStringConvertible {
  /// One line that says what went wrong, where, and if possible what to do.
  public var message: String

  public init(_ message: String) {
    self.message = message
  }

  public var description: String { message }
}
