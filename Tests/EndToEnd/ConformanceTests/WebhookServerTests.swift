import Base
import Testing

extension Conformance {
  @Suite struct `A server of webhooks` {
    @Test func `sees each write of users and components once, and blocks what its policy says`()
      async throws
    {
      _ = try Program.openssl.get()
      try await UpCluster.with { cluster in
        try await cluster.expectSuccess(["up", "--members", "1", "--nodes", "1"])
        let outcome = try await Program.python.get().run(
          [
            "-B", "\(try KubectlScript.fixtures())/extensions/webhooks.py", cluster.path,
            try Program.keelson.get().path, cluster.scratch.path,
          ], within: .seconds(120))
        #expect(outcome.status == 0, "\(outcome)")
        #expect(outcome.output.split(separator: "\n").count { $0.hasPrefix("ok ") } == 11)
      }
    }
  }
}
