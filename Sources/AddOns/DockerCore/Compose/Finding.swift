/// Something that the user must know about a place in a file: a mistake, or a wish that is not met.
public struct Finding: Error, Hashable, Sendable, CustomStringConvertible {
  /// This is `FILE:LINE`, or only a name where there are no lines.
  public let place: String
  public let message: String
  /// A refusal keeps the project from starting. Any other finding is a warning.
  public let isRefusal: Bool

  public init(at place: String, _ message: String, isRefusal: Bool = true) {
    self.place = place
    self.message = message
    self.isRefusal = isRefusal
  }

  public var description: String { "\(place): \(message)" }
}
