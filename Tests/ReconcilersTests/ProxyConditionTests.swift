import Base
import JSON
import NetworkModel
import Objects
import Testing

@testable import Reconcilers

@Suite struct `The report of a node's proxy` {
  @Test func `shows in the Node's status, and each news is told once`() {
    var story = NodeStory([NodeLifecycle()])
    var report = ProxyReport(mode: "ipvs")
    func shown(_ name: String) -> String? {
      story.node("n1")?.condition("ServiceProxyReady")?[name]?.string
    }
    func tell() -> [String] {
      story.put(.actualProxy("n1"), .object(report.json))
      story.settle()
      return story.events
    }
    story.speak("n1")
    story.settle()
    #expect(shown("status") == nil)
    #expect(tell() == [] && shown("status") == "True" && shown("reason") == "IPVS")

    for _ in 1...2 {
      report.repaired(differences: 3, at: story.now)
      #expect(tell() == ["DriftRepaired"])
    }
    #expect(shown("message")?.contains("3 differences") == true)
    report.acknowledge(500)
    #expect(tell() == [] && story.committed.isEmpty)

    report.failure = "cannot add a service"
    #expect(tell() == ["ProxyFault"] && shown("status") == "False")
    (report.failure, report.problems) = (nil, ["no route to n2"])
    #expect(tell() == ["ProxyFault"] && shown("status") == "True")

    story.remove(.actualProxy("n1"))
    story.settle()
    #expect(shown("status") == "Unknown" && story.node("n1")?.node?.isReady == true)
  }
}
