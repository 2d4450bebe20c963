import Linux
import Testing

extension Conformance {
  /// The Python tests of `Fixtures/containers`, `network`, `hosts`, `workloads` and the add-ons.
  /// Each script runs them in namespaces of its own, without a way out.
  @Suite struct `Real containers and networks` {
    /// A script's path and its arguments.
    private typealias Script = [String]

    @Test func `pass every test of containers, and nothing is left of them`() async throws {
      try await Self.run(lanes: Self.containerLanes(in: KubectlScript.fixtures()))
    }

    @Test func `pass every test of the network, on nftables and on IPVS`() async throws {
      try await Self.run(lanes: Self.networkLanes(in: KubectlScript.fixtures()))
    }

    @Test func `several hosts make one cluster, and it outlives each of them`() async throws {
      try await Self.run(["\(KubectlScript.fixtures())/hosts/machines.py", "test_join"])
    }

    @Test func `hosts keep their data through resets, restores and upgrades`() async throws {
      let machines = "\(try KubectlScript.fixtures())/hosts/machines.py"
      try await Self.run(lanes: [[[machines, "test_recovery"]], [[machines, "test_released"]]])
    }

    @Test func `hollow workloads look to kubectl as recorded from Kubernetes`() async throws {
      try await Self.run(["\(KubectlScript.fixtures())/workloads/replay.py"])
    }

    @Test func `server-side applies give the objects recorded from Kubernetes`() async throws {
      try await Self.run(["\(KubectlScript.fixtures())/patches/server_side_apply.py"])
    }

    @Test func `controllers survive bad node reports, and quarantine after crashes`() async throws {
      try await Self.run(["\(KubectlScript.fixtures())/workloads/controller_faults.py"])
    }

    @Test func `add-ons, the page and the demos work on a real cluster`() async throws {
      try await Self.run(lanes: Self.addOnLanes(in: KubectlScript.fixtures()))
    }

    /// Lanes run side by side, since scripts wait much of their time for probes and back-offs.
    private static func run(lanes: [[Script]]) async throws {
      try await withThrowingDiscardingTaskGroup { group in
        for lane in lanes {
          group.addTask { for script in lane { try await Self.run(script) } }
        }
      }
    }

    private static func containerLanes(in fixtures: String) throws -> [[Script]] {
      let files = try Files.list("\(fixtures)/containers").filter { $0.hasPrefix("test_") }.sorted()
      let names = files.map { String($0.prefix { $0 != "." }) }
      try #require(names.count >= 2)
      let lab: Script = ["\(fixtures)/containers/lab.py"]
      // The first half takes less time, which these fill.
      let hosts: Script = ["\(fixtures)/hosts/machines.py", "test_roles", "test_by_hand"]
      return [
        [lab + names.prefix(names.count / 2), hosts], [lab + names.dropFirst(names.count / 2)],
      ]
    }

    private static func networkLanes(in fixtures: String) throws -> [[Script]] {
      func script(_ name: String, _ arguments: String...) -> Script {
        ["\(fixtures)/network/\(name)"] + arguments
      }
      let secondKernel = script("second_kernel.py", try Program.python.get().path, "-B")
      let emulated = [script("services.py", "ipvs"), script("ipvs.py")].map { secondKernel + $0 }
      let native = [
        script("services.py", "nftables"),
        script("services.py", "nftables", "--ipv6"),
        script("proxy_start.py"),
        script("ruleset.py"),
        script("names/name_rig.py"),
        script("cluster/three_nodes.py"),
      ]
      return [emulated, native]
    }

    private static func addOnLanes(in fixtures: String) -> [[Script]] {
      let deliveryAndFronts = [
        ["\(fixtures)/rollouts/rollout_lab.py", "test_strategies"],
        [
          "\(fixtures)/pipelines/pipeline_lab.py", "test_push", "test_app.Gateway",
          "test_app.Names",
        ],
        ["\(fixtures)/compose/compose_lab.py", "test_projects"],
        ["\(fixtures)/swarm/swarm_lab.py", "test_stack", "test_verbs"],
        ["\(fixtures)/marathon/marathon_lab.py", "test_client"],
        ["\(fixtures)/offers/offers_lab.py"],
      ]
      return [[["\(fixtures)/addons/addon_lab.py"]], deliveryAndFronts]
    }

    private static func run(_ script: Script) async throws {
      let environment = ["KEELSON=\(try Program.keelson.get().path)"]
      let outcome = try await Program.python.get().with([], environment: environment).run(
        ["-B"] + script, within: .seconds(1200))
      let report = outcome.output + outcome.errors
      print(report)
      // The failures are told last.
      #expect(outcome.status == 0, "\(script.joined(separator: " "))\n\(report.suffix(8000))")
    }
  }
}
