import ReconcilerKit
import Testing

@testable import Simulator

/// `.ci/whole` runs many more seeds, and searches for the planted bugs.
@Suite struct `Controller scenarios` {
  private struct IdleScenario: ClusterScenario {
    let reconcilers: [any Reconciler] = []
    let actions = [UserAction.wait(until: "it rains") { _ in false }]
    let checkers: [any HistoryChecker] = []
    let milestones = [
      RequiredEvent("a key is written") { _ in true }, RequiredEvent("it snows") { _ in false },
    ]

    func endStateDifferences(in cluster: SimulatedControlPlane) -> [String] { ["it is dry"] }
  }

  @Test(arguments: WorkloadSimulation.scenarioNames)
  func `each scenario keeps every invariant and replays exactly`(scenario: String) {
    let report = WorkloadSimulation.run(scenario: scenario, seed: 1)
    #expect(report.violations == [])
    #expect(report.counters.faults > 0)
    #expect(WorkloadSimulation.run(scenario: scenario, seed: 1) == report)
  }

  @Test func `a late update of a pending pod's reason does not count as a failure to converge`() {
    #expect(WorkloadSimulation.run(scenario: PreemptionScenario.name, seed: 10691).violations == [])
  }

  @Test func `an add-on's controller waits for its custom resource definition`() {
    #expect(WorkloadSimulation.run(scenario: CanaryScenario.name, seed: 3379).violations == [])
  }

  @Test func `a delayed watch does not hide an existing Service from an add-on's controller`() {
    #expect(WorkloadSimulation.run(scenario: CanaryScenario.name, seed: 272).violations == [])
  }

  @Test func `a scenario reports every expectation that was not met`() {
    let report = ControlPlaneSimulation.run(seed: 1, options: .init()) { _, plan in
      (plan.faultTime, plan.convergenceTimeout) = (.seconds(1), .seconds(10))
      return IdleScenario()
    }
    #expect(
      report.violations == [
        "end: the user is stuck at: wait until it rains", "end: it is dry",
        "end: it never happened that it snows",
      ])
  }
}
