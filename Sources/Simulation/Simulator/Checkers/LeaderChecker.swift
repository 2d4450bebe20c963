import Base
import Raft

/// Checks that each term has at most one leader (Raft §5.2, Election Safety).
struct LeaderChecker: Sendable {
  private(set) var violations: [String] = []
  private var leaders: [Term: NodeID] = [:]
  private var formerTermCount = 0

  var termCount: Int { formerTermCount + leaders.count }

  mutating func resetTerms() {
    (formerTermCount, leaders) = (termCount, [:])
  }

  mutating func recordRoleChange(_ change: RoleChange, at member: NodeID) {
    guard change.role == .leader else { return }
    if let known = leaders.updateValue(member, forKey: change.term), known != member {
      violations.append("\(known) and \(member) lead term \(change.term)")
    }
  }
}
