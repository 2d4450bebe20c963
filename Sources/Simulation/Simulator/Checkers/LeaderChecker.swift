public import Base
public import Raft

/// Checks that each term has at most one leader (Raft §5.2, Election Safety).
public struct LeaderChecker: Sendable {
  public private(set) var violations: [String] = []
  private var leaders: [Term: NodeID] = [:]
  private var formerTermCount = 0

  public init() {}

  public var termCount: Int { formerTermCount + leaders.count }

  mutating func resetTerms() {
    (formerTermCount, leaders) = (termCount, [:])
  }

  public mutating func add(_ change: RoleChange, at member: NodeID) {
    guard change.role == .leader else { return }
    guard let known = leaders.updateValue(member, forKey: change.term), known != member else {
      return
    }
    violations.append("\(known) and \(member) lead term \(change.term)")
  }
}
