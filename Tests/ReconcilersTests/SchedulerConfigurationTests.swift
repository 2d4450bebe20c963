import Base
import JSON
import Objects
import Testing

@testable import Reconcilers

@Suite struct `A KubeSchedulerConfiguration` {
  private func read(_ body: String) throws -> SchedulerConfiguration {
    let head = "apiVersion: kubescheduler.config.k8s.io/v1\nkind: KubeSchedulerConfiguration\n"
    return try SchedulerConfiguration(YAMLDocument.documents(in: Bytes(head + body))[0].value)
  }

  @Test func `configured plugin weights decide where a pod is scheduled`() throws {
    let avoid: JSONValue = ["taints": [["key": "k", "effect": "PreferNoSchedule"]]]
    let heavy = "profiles: [{plugins: {score: {enabled: [{name: NodeResourcesFit, weight: 9}]}}}]"
    let off = "profiles: [{plugins: {score: {disabled: [{name: TaintToleration}]}}}]"
    for (body, node) in [("", "full"), (heavy, "tainted"), (off, "tainted")] {
      var scenario = NodeScenario([Scheduler(try read(body))])
      scenario.put(nodeObject("full"))
      scenario.put(nodeObject("tainted", spec: avoid))
      scenario.put(podObject("q", node: "full", requests: ["cpu": "3", "memory": "6Gi"]))
      scenario.put(podObject("p"))
      scenario.runUntilIdle()
      #expect(scenario.pod("p")?.pod?.node == node)
    }
  }

  @Test func `a configuration without the default profile defines an additional scheduler`() throws
  {
    let configuration = try read(
      """
      leaderElection: {leaderElect: false}
      percentageOfNodesToScore: 20
      profiles:
      - schedulerName: tight
        pluginConfig:
        - name: NodeResourcesFit
          args: {scoringStrategy: {type: MostAllocated, resources: [{name: cpu, weight: 3}]}}
      """)
    #expect(Scheduler(configuration).name == "scheduler-tight")
    #expect(configuration.ignoredFields == ["leaderElection"])
    let profile = try #require(configuration.profiles["tight"])
    #expect(
      profile.resources
        == .init(strategy: .mostAllocated, resources: [.init(name: "cpu", weight: 3)]))
    #expect([50, 5000].map(profile.nodesToScoreCount) == [100, 1000])
  }

  @Test(arguments: [
    ("profile: []", "profile", "did you mean profiles?"),
    ("extenders: [{urlPrefix: x}]", "extenders[0]", "extenders are not supported"),
    ("percentageOfNodesToScore: 101", "percentageOfNodesToScore", "from 0 to 100"),
    ("profiles: [{}, {}]", "profiles[1]", "duplicate profile name default-scheduler"),
    (
      "profiles: [{plugins: {score: {enabled: [{name: ImageLocalty}]}}}]",
      "profiles[0].plugins.score.enabled[0].name", "did you mean ImageLocality?"
    ),
    (
      "profiles: [{plugins: {filter: {disabled: [{name: NodePorts}]}}}]",
      "profiles[0].plugins.filter.disabled[0]", "filter plugins are always enabled"
    ),
  ])
  func `an invalid configuration is rejected with the path of the invalid field`(
    body: String, path: String, message: String
  ) {
    let problem = #expect(throws: JSONFieldError.self) { try read(body) }
    #expect(problem?.path == path && problem?.reason.contains(message) == true)
  }
}
