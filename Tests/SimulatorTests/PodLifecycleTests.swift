import Simulator
import Testing

@Suite struct `The pod lifecycle under faults` {
  /// In seed 13 an init container fails when it runs again after a reboot, which once left the pod
  /// Pending.
  @Test(arguments: [1, 13])
  func `a pod keeps every invariant if a process is killed after any single effect`(seed: UInt64) {
    let report = PodLifecycleSimulation.run(seed: seed)
    #expect(report.violations == [])
    #expect(report.crashes > 10)
  }
}
