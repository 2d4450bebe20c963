/// Something that the user must know about a place in a file: a mistake, or a wish that is not met.
public struct ComposeFinding: Error, Hashable, Sendable, CustomStringConvertible {
  /// This is `FILE:LINE`, or only a name where there are no lines.
  public let location: String
  public let message: String
  /// A refusal keeps the project from starting. Any other finding is a warning.
  public let isError: Bool

  public init(at location: String, _ message: String, isError: Bool = true) {
    self.location = location
    self.message = message
    self.isError = isError
  }

  public var description: String { "\(location): \(message)" }
}
