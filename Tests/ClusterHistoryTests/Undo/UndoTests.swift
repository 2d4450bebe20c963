import ClusterHistory
import Foundation
import Testing

@Suite struct `An undo without --force` {
  let count = ProcessInfo.processInfo.environment["KEELSON_UNDO_SEEDS"].flatMap { Int($0) } ?? 100

  @Test func `an undo erases no volume, and succeeds only if all objects are restored and ready`()
    throws
  {
    var outcomes: [String: Int] = [:]
    for seed in 1...count {
      let run = try UndoSimulation(seed: UInt64(seed))
      #expect(
        run.violations == [], "seed \(seed):\n\(run.trace.suffix(60).joined(separator: "\n"))")
      for outcome in run.outcomes { outcomes[outcome, default: 0] += 1 }
    }
    print("\(count) histories: \(outcomes.sorted(by: <))")
    // An undo that rejected everything would also pass the checks above.
    #expect(outcomes["success"] ?? 0 > count)
    #expect(outcomes["conflict"] != nil && outcomes["failure"] != nil)
  }

  @Test func `an undo does not succeed while a scale-down can still delete a PVC`() throws {
    #expect(try UndoSimulation(seed: 647).violations == [])
  }

  @Test(arguments: ["erased", "fewer ready pods"])
  func `the simulation finds a violation if the undo ignores conflicts or readiness`(
    violation: String
  ) throws {
    var options = UndoClientStateMachine.Options()
    if violation == "erased" { options.isForced = true } else { options.waitsUntilReady = false }
    let isFound = try (1...200).contains { seed in
      try UndoSimulation(seed: UInt64(seed), options: options).violations.contains {
        $0.contains(violation)
      }
    }
    #expect(isFound)
  }
}
