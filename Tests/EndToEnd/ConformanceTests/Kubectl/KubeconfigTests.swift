import Base
import Linux
import Testing

extension Conformance {
  /// `keelson up --merge-kubeconfig`, with a user's kubeconfig that upstream kubectl writes and
  /// reads.
  @Suite struct `A user's kubeconfig` {
    @Test(.timeLimit(.minutes(5))) func `merging adds the cluster and keeps the existing entries`()
      async throws
    {
      let kubectl = try await KubectlVersion.newest().program
      let scratch = try ScratchDirectory()
      let file = "\(scratch.path)/config"
      let user = kubectl.with([], environment: ["KUBECONFIG=\(file)"])
      func runKubectl(_ arguments: String...) async throws -> String {
        let outcome = try await user.run(arguments)
        #expect(outcome.status == 0, "\(arguments): \(outcome)")
        return outcome.output
      }
      _ = try await runKubectl("config", "set-cluster", "other", "--server=https://192.0.2.1:6443")
      _ = try await runKubectl("config", "set-credentials", "me", "--token=t")
      _ = try await runKubectl(
        "config", "set-context", "other", "--cluster=other", "--user=me", "--namespace=x")
      _ = try await runKubectl("config", "use-context", "other")
      try Files.setMode(file, 0o644)
      try await UpCluster.with { keelson, _ in
        keelson.with([], environment: ["KUBECONFIG=\(file)"])
      } _: { cluster in
        let up = ["up", "--members", "1", "--nodes", "1", "--merge-kubeconfig"]
        try await cluster.expectSuccess(up)
        #expect(try await runKubectl("config", "get-contexts", "-o", "name") == "keelson\nother\n")
        #expect(try await runKubectl("config", "current-context") == "keelson\n")
        #expect(
          try await runKubectl("get", "namespace", "default", "-o", "name") == "namespace/default\n"
        )
        let other = ##"jsonpath={.contexts[?(@.name=="other")].context.namespace}"##
        #expect(try await runKubectl("config", "view", "-o", other) == "x")
        #expect(try Files.status(file).mode & 0o777 == 0o600)
        _ = try await runKubectl("config", "set-context", "--current", "--namespace=shop")
        try await cluster.expectSuccess(up)
        #expect(
          try await runKubectl("config", "view", "--minify", "-o", "jsonpath={..namespace}")
            == "shop")
        // Merging again changes nothing.
        let before = try Files.read(file)
        try await cluster.expectSuccess(up)
        #expect(try Files.read(file) == before)
        try await UpCluster.with { keelson, _ in
          keelson.with([], environment: ["KUBECONFIG=\(file)"])
        } _: { second in
          try await second.expectSuccess(up)
          #expect(try await runKubectl("config", "current-context") == "keelson2\n")
          // This would fail if both contexts pointed to the same cluster.
          for context in ["keelson", "keelson2"] {
            _ = try await runKubectl("--context", context, "create", "namespace", "once")
          }
        }
      }
    }

    @Test(.timeLimit(.minutes(2)))
    func `an invalid kubeconfig is left unchanged, and up fails before it starts anything`()
      async throws
    {
      let scratch = try ScratchDirectory()
      let file = try scratch.write("config", "kind: Pod\n")
      try await UpCluster.with { keelson, _ in
        keelson.with([], environment: ["KUBECONFIG=\(file)"])
      } _: { cluster in
        let outcome = try await cluster.run(["up", "--members", "1", "--merge-kubeconfig"])
        #expect(outcome.status == 1)
        #expect(
          outcome.errors.contains("cannot merge into \(file): invalid kubeconfig: its kind is"))
        #expect(try Files.read(file).text == "kind: Pod\n")
        #expect(try cluster.processes().isEmpty)
      }
    }
  }
}
