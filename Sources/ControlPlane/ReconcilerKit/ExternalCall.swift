public import Base
public import JSON

/// A change outside of the store, which a program of the administrator's makes. A plan asks for
/// it, the component's shell runs the program, and the key is planned again with the outcome.
///
/// No fence reaches outside. A reconciler must therefore note an errand in the store before it asks
/// for it, and a successor that finds the note must wait until the errand's time is over.
public struct ExternalCall: Hashable, Sendable {
  public let program: String
  public let arguments: [String]
  public let input: JSONValue
  /// The program is killed this long after the plan was made.
  public let timeout: Duration

  public enum Outcome: Hashable, Sendable {
    case done(output: Bytes)
    /// The reason is meant for users. Any part of the change may have happened.
    case failed(reason: String)
  }

  public init(program: String, arguments: [String], input: JSONValue, timeout: Duration) {
    self.program = program
    self.arguments = arguments
    self.input = input
    self.timeout = timeout
  }
}
