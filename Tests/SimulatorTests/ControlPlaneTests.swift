import Foundation
@testable import Simulator
import Testing

@Suite struct `A control plane under seeded faults` {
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
  func `the control plane keeps every invariant and reaches the desired state`(seed: UInt64) {
    #expect(ControlPlaneSimulation.run(seed: seed).violations == [])
  }

  /// The expected final state is derived from the user's script, so runs with and without faults
  /// must both reach it. Seeds 3, 12, 14 and 36 once delayed watch streams even without faults.
  @Test(arguments: [UInt64(2), 3, 5, 9, 12, 14, 36])
  func `the control plane reaches the same state without faults`(seed: UInt64) {
    var options = ControlPlaneSimulation.Options()
    options.isFaultFree = true
    let undisturbed = ControlPlaneSimulation.run(seed: seed, options: options)
    #expect(undisturbed.violations == [])
    #expect(undisturbed.counters.faults == 0)
  }

  @Test func `a seed replays exactly`() {
    #expect(ControlPlaneSimulation.run(seed: 7) == ControlPlaneSimulation.run(seed: 7))
  }

  /// A simulation without faults would find no bugs.
  @Test func `the simulation injects every kind of fault`() {
    var sum = ControlPlaneSimulation.Counters()
    // Seeds 107, 115 and 123 have quotas, and in seed 5 the user compacts.
    for seed in Array(UInt64(101)...107) + [115, 123, 5] {
      let counters = ControlPlaneSimulation.run(seed: seed).counters
      sum.kills += counters.kills
      sum.pauses += counters.pauses
      sum.faults += counters.faults
      sum.compactions += counters.compactions
      sum.autoCompactions += counters.autoCompactions
      sum.writes += counters.writes
      sum.userWrites += counters.userWrites
      sum.sharedCharges += counters.sharedCharges
    }
    #expect(sum.faults > 20 && sum.kills > 1 && sum.pauses > 1 && sum.compactions > 0)
    #expect(sum.autoCompactions > 5)
    #expect(sum.writes > 200 && sum.userWrites > 15)
    #expect(sum.sharedCharges > 2)
  }
}

@Suite struct `Regression seeds` {
  @Test func `a Recreate Deployment converges after it adopts a ReplicaSet of another size`() {
    #expect(ControlPlaneSimulation.run(seed: 973).violations == [])
  }

  /// Seed 96 killed an agent on a paused machine, and with it the tick that its containers waited
  /// for. Seed 54 attributed a user's write to an old call whose response was lost. In seeds 27 and
  /// 83, quota usage was not released when the leader lost its lease. Seed 502 drew a random number
  /// while a supervisor's kill was using the generator. In seed 339, a charge reached the quota
  /// reconciler after a later deletion, and was never released.
  @Test(arguments: [27, 54, 83, 96, 339, 502] as [UInt64])
  func `seeds that once failed have no violations`(seed: UInt64) {
    #expect(ControlPlaneSimulation.run(seed: seed).violations == [])
  }
}

// The search takes minutes without optimization, so only `.ci/whole` runs it.
#if PLANTED_BUGS && !DEBUG
  @Suite struct `Deliberately injected bugs in the control plane` {
    @Test(arguments: ControlPlaneSimulation.plantedBugs)
    func `the random simulations detect each injected bug`(name: String) {
      var options = ControlPlaneSimulation.Options()
      options.plantBug(name)
      let found = (UInt64(1)...600).contains { seed in
        !ControlPlaneSimulation.run(seed: seed, options: options).violations.isEmpty
      }
      #expect(found, "600 seeds saw nothing wrong")
    }
  }
#endif
