public import Base
public import NodeAgentCore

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

extension FlagValues {
  /// Returns the items of a repeated flag. Each occurrence may be a comma-separated list.
  public func listValue(_ name: String) -> [String] {
    repeatedValues(name).flatMap { $0.split(byte: ",").map(String.init) }
  }

  public func runtime() throws(InvalidFlagError) -> RuntimeClass? {
    guard isGiven("runtime") else { return nil }
    guard let runtime = RuntimeClass(rawValue: text("runtime")) else {
      throw InvalidFlagError("--runtime: must be \"containers\" or \"process\"")
    }
    return runtime
  }
}
