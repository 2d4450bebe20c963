/// An error that ends a command, with advice on how to fix it.
public struct CommandError: AdvisingError {
  public let message: String
  public let advice: String
  /// Set for the errors that a caller handles differently from others.
  public let cause: Cause?

  public enum Cause: Sendable {
    /// The TCP connection or the TLS handshake with another host has failed.
    case connectionFailed
    /// This host's own certificate cannot be loaded, so no other server would accept it.
    case unusableCredentials
  }

  public init(_ message: String, advice: String = "", cause: Cause? = nil) {
    (self.message, self.advice, self.cause) = (message, advice, cause)
  }

  /// Runs `body`, and converts its error to one with the message "`context`: error".
  public static func withContext<Value: ~Copyable>(
    _ context: @autoclosure () -> String, advice: String = "", _ body: () throws -> Value
  ) throws -> Value {
    do { return try body() } catch { throw Self("\(context()): \(error)", advice: advice) }
  }
}

/// An error that has advice for the user, apart from its message.
public protocol AdvisingError: Error, CustomStringConvertible {
  var message: String { get }
  var advice: String { get }
}

extension AdvisingError {
  public var description: String { advice.isEmpty ? message : "\(message); \(advice)" }
}

extension Error {
  public var messageWithoutAdvice: String { (self as? any AdvisingError)?.message ?? "\(self)" }
}
