import Simulator
import Testing

@Suite struct `The simulation of cluster joins, upgrades and restores` {
  @Test func `a seed has the same trace in every run`() {
    let report = LifecycleSimulation.run(seed: 1)
    #expect(report.violations == [])
    #expect(report.crashes > 0 && report.faults > 0)
    #expect(LifecycleSimulation.run(seed: 1) == report)
  }

  @Test(
    arguments: [
      (756, "a server returns after a restore in place, and leaves again at once"),
      (1116, "a node registers again after a restore while its disk is full"),
      (1742, "a command renews the certificates while the clock is briefly wrong"),
    ] as [(UInt64, String)])
  func `runs that have found a fault converge`(seed: UInt64, scenario: String) {
    #expect(LifecycleSimulation.run(seed: seed).violations == [], "\(scenario)")
  }
}
