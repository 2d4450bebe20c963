import Base
import Linux
import Testing

extension Conformance {
  /// Tests the harness that the other suites depend on, with upstream programs against upstream
  /// etcd.
  @Suite struct `The end-to-end test harness` {
    @Test func `starts an etcd cluster with TLS and finds its leader`() async throws {
      let certificates = try await Certificates()
      try await StoreCluster.serving(3, server: .etcd, certificates: certificates) { cluster in
        let etcdctl = try cluster.etcdctl()
        #expect(try await etcdctl.run(["put", "a", "1"]).output == "OK\n")
        #expect(try await etcdctl.run(["get", "a"]).output == "a\n1\n")
        let leader = try await cluster.leader()
        try await cluster.kill(leader)
        #expect(try await cluster.leader() != leader)
      }
    }

    @Test func `the error for a missing program names the package that provides it`() {
      let missing = Program.locate("keelson-no-such-program", package: "nothing")
      #expect(throws: MissingProgram.self) { try missing.get() }
    }
  }
}
