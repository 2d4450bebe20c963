import Simulator
import Testing

/// A simulation that accepts anything would pass every seed.
@Suite struct `Deliberately corrupted data for members or clients` {
  @Test(arguments: Simulation.Misbehavior.allCases)
  func `the simulation detects each kind of sabotage`(sabotage: Simulation.Misbehavior) {
    let caught = (UInt64(1)...60).contains { seed in
      !Simulation.run(seed: seed, misbehavior: sabotage).violations.isEmpty
    }
    #expect(caught, "60 seeds saw nothing wrong")
  }
}
