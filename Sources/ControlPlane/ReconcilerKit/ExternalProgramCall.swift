public import Base
public import JSON

/// A change outside the store, made by a program that the administrator provides. A plan requests
/// the call, the component runs the program, and the key is reconciled again with the outcome.
///
/// Leader fencing only protects store writes. A reconciler must therefore record a call in the
/// store before requesting it, and a new leader that finds the record must wait until the call has
/// timed out.
public struct ExternalProgramCall: Hashable, Sendable {
  public let program: String
  public let arguments: [String]
  public let input: JSONValue
  /// The time after planning at which the program is killed.
  public let timeout: Duration

  public enum Outcome: Hashable, Sendable {
    case done(output: Bytes)
    /// `reason` is shown to users. The change may have been partly applied.
    case failed(reason: String)
  }

  public init(program: String, arguments: [String], input: JSONValue, timeout: Duration) {
    self.program = program
    self.arguments = arguments
    self.input = input
    self.timeout = timeout
  }
}
