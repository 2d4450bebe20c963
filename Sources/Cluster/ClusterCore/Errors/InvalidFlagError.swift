/// An invalid flag value. The program prints the message and exits with code 2.
public struct InvalidFlagError: Error, CustomStringConvertible {
  public let message: String

  public init(_ message: String) {
    self.message = message
  }

  public var description: String { message }

  /// Runs `body`, and converts its error to one with the message "`context`: error".
  public static func withContext<Value>(_ context: String, _ body: () throws -> Value)
    throws(InvalidFlagError) -> Value
  {
    do { return try body() } catch { throw Self("\(context): \(error)") }
  }
}
