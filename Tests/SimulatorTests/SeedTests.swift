import Foundation
@testable import Simulator
import Testing

@Suite struct `Store members under seeded faults` {
  /// The seeds to run, which `KEELSON_SEEDS=first-last` overrides. CI runs many more in an
  /// optimized build, which is ten times faster.
  static let seeds: ClosedRange<UInt64> = {
    let bounds = (ProcessInfo.processInfo.environment["KEELSON_SEEDS"] ?? "").split(separator: "-")
    guard bounds.count == 2, let first = UInt64(bounds[0]), let last = UInt64(bounds[1]) else {
      return 1...10
    }
    return first...last
  }()

  @Test(arguments: seeds)
  func `the members keep every invariant`(seed: UInt64) {
    let report = StoreSimulation.run(seed: seed)
    #expect(report.violations == [])
  }

  /// In this seed, a peer responds to a new member's bootstrap check after that member has
  /// published its attributes.
  @Test func `a late bootstrap check response is not mistaken for a lost disk`() {
    #expect(StoreSimulation.run(seed: 4125).violations == [])
  }

  /// A read once missed damage in a file that was mapped while its snapshot was received.
  @Test(arguments: [UInt64(1549), 2080, 2116])
  func `members detect damage to the files of a snapshot`(seed: UInt64) {
    #expect(StoreSimulation.run(seed: seed).violations == [])
  }

  @Test func `members keep every invariant while they are replaced`() {
    let rolledBack = (UInt64(1)...30).first { seed in
      let report = StoreSimulation.runReplacingMembers(seed: seed)
      #expect(report.violations == [])
      return report.counters.rollbacks > 0 && report.counters.replacements > 1
    }
    #expect(rolledBack != nil)
  }

  @Test func `a running member detects and repairs damage to its files`() {
    let seed = stride(from: UInt64(1), to: 200, by: 3).first { seed in
      let report = StoreSimulation.run(seed: seed)
      #expect(report.violations == [])
      return report.counters.damagedReads > 0 && report.counters.repairs > 0
    }
    #expect(seed != nil)
  }

  @Test func `a lock has one holder at a time, and revoked permissions stay revoked`() {
    let reports = (UInt64(1)...7).map { StoreSimulation.runAccessScenario(seed: $0) }
    #expect(reports.flatMap(\.violations) == [])
    // In about one run of fifteen, the faults leave little time for locks.
    #expect(reports.count { $0.counters.lockGrants > 5 && $0.counters.denials > 20 } >= 5)
    #expect(reports.contains { $0.terms > 1 })
  }

  @Test func `a write is retried at a member that has not seen authentication enabled`() {
    #expect(StoreSimulation.runAccessScenario(seed: 788).violations == [])
  }

  @Test(arguments: [UInt64(3), 7, 30])
  func `a seed replays exactly`(seed: UInt64) {
    #expect(StoreSimulation.run(seed: seed) == StoreSimulation.run(seed: seed))
  }

  @Test func `different seeds produce different traces`() {
    let traces = (UInt64(1)...4).map { StoreSimulation.run(seed: $0).trace }
    #expect(Set(traces).count == 4)
  }

  /// A simulation without faults would find no bugs.
  @Test func `the simulation injects every kind of fault`() {
    var sum = StoreSimulation.Counters()
    var terms = 0
    for seed in UInt64(101)...115 {
      let report = StoreSimulation.run(seed: seed)
      sum.crashes += report.counters.crashes
      sum.stops += report.counters.stops
      sum.responses += report.counters.responses
      sum.unknownOutcomes += report.counters.unknownOutcomes
      sum.events += report.counters.events
      sum.checkpoints += report.counters.checkpoints
      sum.autoCompactions += report.counters.autoCompactions
      sum.compactions += report.counters.compactions
      sum.snapshots += report.counters.snapshots
      sum.replacements += report.counters.replacements
      sum.disasters += report.counters.disasters
      sum.leaseEnds += report.counters.leaseEnds
      terms += report.terms
    }
    #expect(sum.crashes > 20 && terms > 20)
    #expect(sum.responses > 2_000 && sum.unknownOutcomes > 5 && sum.events > 2_000)
    #expect(sum.autoCompactions > 20 && sum.compactions > 60)
    #expect(sum.checkpoints > 50 && sum.snapshots > 3 && sum.leaseEnds > 10)
    #expect(sum.replacements > 3 && sum.disasters > 3)
  }
}
