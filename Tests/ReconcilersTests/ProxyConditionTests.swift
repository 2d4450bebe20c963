import Base
import JSON
import NetworkModel
import Objects
import Testing

@testable import Reconcilers

@Suite struct `The ServiceProxyReady condition` {
  @Test func `a proxy's report appears in the Node's status, and each change causes one Event`() {
    var scenario = NodeScenario([NodeLifecycleReconciler()])
    var report = ProxyReport(mode: "ipvs")
    func conditionField(_ name: String) -> String? {
      scenario.node("n1")?.condition("ServiceProxyReady")?[name]?.string
    }
    func reportAndCollectEvents() -> [String] {
      scenario.put(.actualProxy("n1"), .object(report.json))
      scenario.runUntilIdle()
      return scenario.events
    }
    scenario.startAgent("n1")
    scenario.runUntilIdle()
    #expect(conditionField("status") == nil)
    #expect(
      reportAndCollectEvents() == [] && conditionField("status") == "True"
        && conditionField("reason") == "IPVS")

    for _ in 1...2 {
      report.recordRepair(differences: 3, at: scenario.now)
      #expect(reportAndCollectEvents() == ["DriftRepaired"])
    }
    #expect(conditionField("message")?.contains("3 differences") == true)
    report.acknowledgeRevision(500)
    #expect(reportAndCollectEvents() == [] && scenario.committed.isEmpty)

    report.failure = "cannot add a service"
    #expect(reportAndCollectEvents() == ["ProxyFault"] && conditionField("status") == "False")
    (report.failure, report.problems) = (nil, ["no route to n2"])
    #expect(reportAndCollectEvents() == ["ProxyFault"] && conditionField("status") == "True")

    scenario.remove(.actualProxy("n1"))
    scenario.runUntilIdle()
    #expect(conditionField("status") == "Unknown" && scenario.node("n1")?.node?.isReady == true)
  }
}
