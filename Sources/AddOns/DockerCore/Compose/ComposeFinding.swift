/// An error or a warning about a location in a Compose file.
public struct ComposeFinding: Error, Hashable, Sendable, CustomStringConvertible {
  /// `FILE:LINE`, or only a name if there is no line number.
  public let location: String
  public let message: String
  /// Whether the finding prevents the project from starting. Otherwise it is a warning.
  public let isError: Bool

  public init(at location: String, _ message: String, isError: Bool = true) {
    self.location = location
    self.message = message
    self.isError = isError
  }

  public var description: String { "\(location): \(message)" }
}
