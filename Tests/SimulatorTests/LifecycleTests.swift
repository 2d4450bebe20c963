import Simulator
import Testing

@Suite struct `The simulation of cluster joins, upgrades and restores` {
  @Test func `a seed has the same trace in every run`() {
    let report = LifecycleSimulation.run(seed: 1)
    #expect(report.violations == [])
    #expect(report.crashes > 0 && report.faults > 0)
    #expect(LifecycleSimulation.run(seed: 1) == report)
  }
}
