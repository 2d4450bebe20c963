/// An error that ends a command, with advice on how to fix it.
public struct CommandError: Error, CustomStringConvertible {
  public let message: String
  public let advice: String

  public init(_ message: String, advice: String = "") {
    self.message = message
    self.advice = advice
  }

  public var description: String { advice.isEmpty ? message : "\(message); \(advice)" }
}
