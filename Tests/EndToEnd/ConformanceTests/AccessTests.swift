import Testing

extension Conformance {
  /// An OIDC issuer and an extension API server in Python stand beside a cluster of `keelson up`.
  @Suite struct `Access from outside` {
    @Test func `is by foreign tokens and to extension servers, and is logged`() async throws {
      let kubectl = try await KubectlVersion.newest()
      try await UpCluster.with { cluster in
        let outcome = try await Program.python.get().run(
          [
            "-B", "\(try KubectlScript.fixtures())/extensions/access.py",
            try Program.keelson.get().path, kubectl.program.path, cluster.path,
            cluster.scratch.path,
          ], within: .seconds(180))
        #expect(outcome.status == 0, "\(outcome)")
        let said = outcome.output.split(separator: "\n").count { $0.hasPrefix("ok ") }
        #expect(said == 11, "\(outcome)")
      }
    }
  }
}
