import Base
import Linux
import Testing

extension Conformance {
  /// Cluster directories that released versions wrote; see `Fixtures/released/README.md`.
  @Suite struct `A cluster directory that an earlier release wrote in format 1` {
    private static func unpack(into directory: String) async throws {
      try Files.makeDirectories(directory, mode: 0o700)
      let tar = try Program.locate("tar", package: "tar").get()
      let outcome = try await tar.run([
        "-x", "-z", "-f", "\(Repository.fixtures)/released/cluster-1.tar.gz", "-C", directory,
      ])
      guard outcome.status == 0 else {
        throw ConditionTimeout(what: "the folder is unpacked", seconds: 0, detail: "\(outcome)")
      }
    }

    /// All of the fixture's processes were killed: the members, the agent and the pods.
    @Test func `starts as a cluster with all its objects and keys`() async throws {
      try await UpCluster.with { cluster in
        try await Self.unpack(into: cluster.path)
        let up = try await cluster.run(["up", "--members", "3", "--nodes", "1"])
        try #require(up.status == 0 && up.output.contains("process: pods run directly"), "\(up)")
        #expect(Files.exists("\(cluster.path)/pki/api/n1.crt"))
        let heartbeat = try await cluster.etcdctl(asNode: "n1").run(["get", "/nodes/n1/heartbeat"])
        #expect(heartbeat.output == "/nodes/n1/heartbeat\n\n", "\(heartbeat)")
        let etcdctl = try cluster.etcdctl(as: "root")
        let plain = try await etcdctl.run(["get", "plain/", "--prefix", "--print-value-only"])
        let values = Set(plain.output.split(separator: "\n").map(String.init))
        #expect(values == Set((1...20).map { "value-\($0)" }))
        let big = try await etcdctl.run(["get", "big/0"])
        #expect(big.output == "big/0\n" + String(repeating: "x", count: 120_000) + "\n")
        let settings = try await cluster.runObjectCommand([
          "get", "configmap", "settings", "-o", "yaml",
        ])
        #expect(settings.output.contains("color: blue"))
        #expect(settings.output.contains("note: after-the-checkpoint"))
        // The pods' processes no longer exist, so the agent restarts them from its records.
        try await eventually("both pods run", within: .seconds(60)) {
          let pods = try await cluster.runObjectCommand(["get", "pods"])
          let running = pods.output.split(separator: "\n").filter { $0.contains("Running") }
          return running.count == 2 ? true : nil
        }
        try await eventually("both pods are ready", within: .seconds(60)) { () -> Bool? in
          let deployment = try await cluster.runObjectCommand(["get", "deployment", "web"])
          return deployment.output.contains("2/2") ? true : nil
        }
      }
    }
  }
}
