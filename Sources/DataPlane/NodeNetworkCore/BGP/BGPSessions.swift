public import Base

/// The state of a node's BGP sessions.
public struct BGPSessions: Equatable, Sendable {
  public var establishedFamilies: Set<IPFamily> = []
  /// One message for each session that is down, or the reason why BIRD is not running.
  public var problems: [String]

  public init(problems: [String] = []) {
    self.problems = problems
  }
}
