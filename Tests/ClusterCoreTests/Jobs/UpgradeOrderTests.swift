import Testing

@testable import ClusterCore

@Suite struct `The order of an upgrade's steps` {
  /// Every combination of outdated processes on a host with three members and two other processes.
  static let plans = (0..<64).map { bits in
    var plan = UpgradePlan()
    plan.components = ["s1", "s2", "s3", "api", "node"].enumerated().map {
      .init(name: $1, isMember: $0 < 3, isOutdated: bits & (1 << $0) != 0)
    }
    plan.isSupervisorOutdated = bits & 32 != 0
    return plan
  }

  func replaced(by steps: [UpgradePlan.Step]) -> [String] {
    steps.compactMap { if case .replace(let name) = $0 { name } else { nil } }
  }

  @Test func `a host that is up to date is only checked`() throws {
    #expect(try Self.plans[0].steps() == [.checkVersions])
  }

  @Test func `a stopped host is neither upgraded nor rolled back`() {
    var plan = Self.plans[63]
    plan.isSupervised = false
    for steps in [plan.checkSteps, plan.steps, plan.rollbackSteps] {
      #expect(throws: LifecycleError.notRunning) { try steps() }
    }
  }

  @Test func `the checks, the backup and the saved version precede the new process table`() throws {
    for var plan in Self.plans.dropFirst() {
      let steps = try plan.steps()
      let preparation = steps.prefix { $0 != .writeTable }
      #expect(preparation.starts(with: try plan.checkSteps() + [.backUp, .savePreviousVersion]))
      #expect(replaced(by: Array(preparation)).isEmpty && !preparation.contains(.replaceSupervisor))
      plan.skipsBackup = true
      #expect(try plan.steps() == steps.filter { $0 != .backUp })
    }
  }

  @Test func `all members are checked again directly before each one is replaced`() throws {
    for plan in Self.plans {
      let members = plan.components.filter { $0.isMember && $0.isOutdated }.map(\.name)
      for steps in [try plan.steps(), try plan.rollbackSteps()] {
        let checked = zip(steps, steps.dropFirst()).filter { $0.0 == .checkMembers }.map(\.1)
        #expect(replaced(by: checked).sorted() == members)
        #expect(replaced(by: steps).filter { $0.hasPrefix("s") }.sorted() == members)
      }
      #expect(try plan.checkSteps().contains(.checkMembers) == !members.isEmpty)
    }
  }

  @Test func `the roles are updated after the members, and before their clients`() throws {
    for plan in Self.plans.dropFirst() {
      let parts = try plan.steps().split(separator: .updateRoles).map(Array.init)
      try #require(parts.count == 2)
      #expect(replaced(by: parts[0]).allSatisfy { $0.hasPrefix("s") })
      #expect(replaced(by: parts[1]) == ["api", "node"])
      #expect(parts[0].contains(.replaceSupervisor) == plan.isSupervisorOutdated)
    }
  }

  @Test func `a rollback reverses the order, and leaves the supervisor running`() throws {
    for plan in Self.plans {
      let steps = try plan.rollbackSteps()
      #expect(steps.first == .writeTable && !steps.contains(.replaceSupervisor))
      #expect(replaced(by: steps) == plan.components.filter(\.isOutdated).map(\.name).reversed())
    }
  }
}
