import Base
import Linux
import Testing

extension Conformance {
  /// Tests the commands that etcdctl lacks, against three Keelson members over mutual TLS.
  @Suite struct `Keelson-specific store commands` {
    private static let document = """
      {"roles": [{"name": "node", "permissions": [
        {"key": "/nodes/{cn}/actual/", "prefix": true, "access": "readwrite"},
        {"key": "/nodes/{cn}/", "prefix": true, "access": "read"},
        {"grants": "/nodes/{cn}/grants", "access": "read"}]}]}
      """

    private struct Fixture {
      let cluster: StoreCluster
      let directory: ScratchDirectory
      let certificates: Certificates

      /// Returns `keelson store` with the client certificate of `user`.
      func keelson(as user: String) throws -> Program {
        try Program.keelson.get().with(
          ["store"],
          environment: [
            "KEELSON_ENDPOINTS=\(cluster.endpoints)",
            "KEELSON_CACERT=\(certificates.authority(.client))",
            "KEELSON_CERT=\(certificates.certificate(user))",
            "KEELSON_KEY=\(certificates.key(user))",
          ])
      }
    }

    private static func serving(_ body: (Fixture) async throws -> Void) async throws {
      let certificates = try await Certificates(users: [("root", "root"), ("n1", "node")])
      let directory = try ScratchDirectory()
      let flags = ["--certificate-roles", try directory.write("roles.json", document)]
      try await StoreCluster.serving(3, certificates: certificates, flags: flags) { cluster in
        try await body(Fixture(cluster: cluster, directory: directory, certificates: certificates))
      }
    }

    @Test func `only the administrator can read and replace certificate roles`()
      async throws
    {
      try await Self.serving { fixture in
        let root = try fixture.keelson(as: "root")
        let node = try fixture.keelson(as: "n1")
        let shown = try await root.run(["certificate-roles", "get"])
        #expect(shown.status == 0 && shown.output.contains("/nodes/{cn}/actual/"))
        let json = try await root.run(["certificate-roles", "get", "-w", "json"])
        #expect(json.output.hasPrefix("{\"revision\":"))
        #expect(try await node.run(["put", "/nodes/n1/extra", "1"]).status == 1)
        // A wider role, applied while the members run.
        let wider = try fixture.directory.write(
          "wider.json",
          Self.document.replacing(
            "{\"key\": \"/nodes/{cn}/\", \"prefix\": true, \"access\": \"read\"}",
            with: "{\"key\": \"/nodes/{cn}/\", \"prefix\": true, \"access\": \"readwrite\"}"))
        let refused = try await node.run(["certificate-roles", "apply", wider])
        #expect(refused.status == 1)
        #expect(refused.errors.hasPrefix("Error: etcdserver: permission denied\n"))
        let applied = try await root.run(["certificate-roles", "apply", wider])
        #expect(applied.status == 0, "\(applied)")
        #expect(applied.output.hasPrefix("certificate roles applied at revision "))
        #expect(try await node.run(["put", "/nodes/n1/extra", "1"]).output == "OK\n")
        let broken = try fixture.directory.write("broken.json", "{\"roles\": [,]}")
        let unread = try await root.run(["certificate-roles", "apply", broken])
        #expect(unread.status == 3 && unread.errors.contains("line 1, column 12"))
        let gone = try await root.run(["certificate-roles", "apply", "/no/such/file"])
        #expect(gone.status == 128 && gone.errors.contains("no such file or directory"))
      }
    }

    @Test func `an open watch is canceled with the reason when its grant is removed`() async throws
    {
      try await Self.serving { fixture in
        let root = try fixture.keelson(as: "root")
        let node = try fixture.keelson(as: "n1")
        let secret = "/registry/secrets/ns/db"
        #expect(try await root.run(["put", "--raw", secret, "s1"]).status == 0)
        #expect(
          try await root.run(["put", "/nodes/n1/grants\(secret)", "-w", "json"]).status == 128)
        #expect(try await root.run(["put", "/nodes/n1/grants\(secret)", ""]).status == 0)
        // A member checks a new watch against the grants that it has applied.
        for index in 0..<3 { try await fixture.cluster.awaitHealth(of: index) }
        let watch = try node.start(["watch", secret, "--rev=1"], in: fixture.directory)
        try await eventually("the watch shows the secret") {
          try watch.output() == "PUT\n\(secret)\ns1\n" ? true : nil
        }
        #expect(try await root.run(["del", "/nodes/n1/grants\(secret)"]).output == "1\n")
        #expect(try await watch.waitForExit(within: .seconds(10)) == .exited(code: 5))
        #expect(try watch.errors().contains("permission denied"))
        #expect(try await root.run(["put", "--raw", secret, "s2"]).status == 0)
        #expect(try await node.run(["get", secret]).status == 1)
        #expect(!(try watch.output().contains("s2")))
      }
    }

    @Test func `diff shows a node's desired state next to its reported state`() async throws {
      try await Self.serving { fixture in
        let root = try fixture.keelson(as: "root")
        let node = try fixture.keelson(as: "n1")
        #expect(try await root.run(["diff", "n1"]).status == 1)
        _ = try await root.run(["put", "/nodes/n1/heartbeat", ""])
        let empty = try await root.run(["diff", "n1"])
        #expect(empty.output == "node n1: no desired state and no reported state\n")
        let pod = #"{"metadata":{"name":"web"},"spec":{"containers":[{"name":"main"}]}}"#
        _ = try await root.run(["put", "/nodes/n1/desired/pods/u1", pod])
        _ = try await root.run(["put", "/nodes/n1/desired/pods/u2", pod])
        let report = #"{"metadata":{"name":"web"},"status":{"phase":"Running"}}"#
        _ = try await node.run(["put", "/nodes/n1/actual/pods/u1", report])
        let shown = try await node.run(["diff", "n1"])
        #expect(
          shown.output == """
            POD  UID  DESIRED   ACTUAL   DIFFERENCE
            web  u1   run main  Running  none
            web  u2   run main  -        not reported

            """)
        #expect(try await node.run(["diff", "n2"]).status == 1)
      }
    }

    @Test func `endpoint health and status match etcdctl's output on Keelson members`() async throws
    {
      try await Self.serving { fixture in
        let root = try fixture.keelson(as: "root")
        let etcdctl = try fixture.cluster.etcdctl()
        for index in 0..<3 {
          let member = try fixture.cluster.etcdctl(index)
          try await eventually("member \(index) lists all addresses") { () -> Bool? in
            let list = try await member.run(["member", "list"]).output
            return list.ranges(of: "https://").count == 6 ? true : nil
          }
        }
        for line in ["member list -w table", "alarm list", "endpoint hashkv", "get '' --prefix"] {
          let words = line.split(separator: " ").map { $0 == "''" ? "" : String($0) }
          #expect(try await root.run(words).output == (try await etcdctl.run(words).output))
        }
        try await fixture.cluster.kill(2)
        for index in 0..<2 { try await fixture.cluster.awaitHealth(of: index) }
        let health = try await root.run(["endpoint", "health", "--command-timeout=1s"])
        #expect(health.status == 1)
        #expect(health.output.split(separator: "\n").count == 2)
        #expect(health.errors.contains("is unhealthy: failed to commit proposal"))
        #expect(health.errors.hasSuffix("Error: unhealthy cluster\n"))
      }
    }

    @Test func `the last surviving member still lists the members and reports its status`()
      async throws
    {
      try await Self.serving { fixture in
        let root = try fixture.keelson(as: "root")
        func ids(_ list: String) -> [Substring] {
          list.split(separator: "\n").map { $0.prefix(12) }
        }
        let members = try await eventually("all members have published their addresses") {
          let list = try await root.run(["member", "list"]).output
          return list.ranges(of: "https://").count == 6 ? list : nil
        }
        for member in [1, 2] { try await fixture.cluster.kill(member) }
        let listed = try await root.run(["member", "list", "--consistency", "s"])
        #expect(ids(listed.output) == ids(members))
        let status = try await root.run(["endpoint", "status", "--cluster", "--command-timeout=2s"])
        #expect(status.output.split(separator: "\n").count == 1, "\(status)")
      }
    }
  }
}
