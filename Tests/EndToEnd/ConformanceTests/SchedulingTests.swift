import Base
import Linux
import Testing

extension Conformance {
  /// Tests the scheduler with its own role and configuration, and `keelson why` with reports from
  /// real nodes.
  @Suite struct `Scheduling in a running cluster` {
    private static let configuration = """
      apiVersion: kubescheduler.config.k8s.io/v1
      kind: KubeSchedulerConfiguration
      profiles:
      - schedulerName: default-scheduler
      - schedulerName: own
      """

    private func pod(_ name: String, command: String = "sleep 600", spec: String = "") -> String {
      """
      {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "\(name)", "labels": {"app": "\(name)"}},
       "spec": {\(spec) "terminationGracePeriodSeconds": 1,
        "containers": [{"name": "c", "image": "none", "command": ["sh", "-c", "\(command)"]}]}}
      """
    }

    private func budget(minAvailable: Int) -> String {
      """
      {"apiVersion": "policy/v1", "kind": "PodDisruptionBudget", "metadata": {"name": "low"},
       "spec": {"minAvailable": \(minAvailable), "selector": {"matchLabels": {"app": "low"}}}}
      """
    }

    private func apply(_ manifests: String..., to cluster: UpCluster) async throws {
      let outcome = try await cluster.runObjectCommand(
        ["apply", "-f", "-"], input: manifests.joined())
      try #require(outcome.status == 0, "\(outcome)")
    }

    private func awaitExplanation(on name: String, _ text: String, in cluster: UpCluster)
      async throws
    {
      var explanation = ""
      try await eventually("why says \(text)", within: .seconds(30), detail: { explanation }) {
        explanation = try await cluster.runObjectCommand(["why", name, "--all"]).output
        return explanation.contains(text) ? true : nil
      }
    }

    @Test
    func `a pod preempts once the disruption budget allows, and keelson why explains it`()
      async throws
    {
      try await UpCluster.with { cluster in
        try await cluster.expectSuccess(["up", "--members", "1"])
        try await cluster.expectSuccess(["down"])
        try Files.replace("\(cluster.path)/scheduler.yaml", with: Bytes(Self.configuration))
        try await cluster.expectSuccess(["up"])
        try await apply(
          pod("low"), pod("crash", command: "exit 3"), budget(minAvailable: 1), to: cluster)
        try await awaitExplanation(on: "pod/low", "pod/low is ready on node/n1.", in: cluster)
        let high = """
          {"apiVersion": "scheduling.k8s.io/v1", "kind": "PriorityClass",
           "metadata": {"name": "high"}, "value": 9}
          """
        let apart = """
          "schedulerName": "own", "priorityClassName": "high", "affinity": {"podAntiAffinity": {
           "requiredDuringSchedulingIgnoredDuringExecution": [{
            "topologyKey": "kubernetes.io/hostname", "labelSelector": {"matchLabels": {"app": "low"}}}]}},
          """
        try await apply(high, pod("high", spec: apart), to: cluster)
        try await awaitExplanation(
          on: "pod/high", "the lower-priority pods (default/low)", in: cluster)
        try await apply(budget(minAvailable: 0), to: cluster)
        try await awaitExplanation(on: "pod/high", "pod/high is ready on node/n1.", in: cluster)
        #expect(try await cluster.runObjectCommand(["why", "pod/low"]).status == 1)
        try await awaitExplanation(on: "pod/crash", "it exited with code 3", in: cluster)
      }
    }

    @Test func `an error in the scheduler configuration is reported with its line number`()
      async throws
    {
      let scratch = try ScratchDirectory()
      let path = "\(scratch.path)/scheduler.yaml"
      try Files.replace(path, with: Bytes(Self.configuration + "\n  plugin: {}\n"))
      let outcome = try await Program.keelson.get().run(["scheduler", "--config", path])
      #expect(outcome.status == 2)
      #expect("\(outcome)".contains("scheduler.yaml:6: profiles[1].plugin: "), "\(outcome)")
    }
  }
}
