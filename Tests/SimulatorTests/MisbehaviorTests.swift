import Simulator
import Testing

/// A simulation that accepts anything would pass every seed.
@Suite struct `Deliberately corrupted data for members or clients` {
  @Test(arguments: StoreSimulation.EnvironmentBug.allCases)
  func `the simulation detects each kind of injected corruption`(
    sabotage: StoreSimulation.EnvironmentBug
  ) {
    let caught = (UInt64(1)...60).contains { seed in
      !StoreSimulation.run(seed: seed, misbehavior: sabotage).violations.isEmpty
    }
    #expect(caught, "60 seeds saw nothing wrong")
  }
}
