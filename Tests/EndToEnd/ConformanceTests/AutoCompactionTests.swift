import Base
import Linux
import Testing

extension Conformance {
  /// Tests `--auto-compaction-mode` and `--auto-compaction-retention` with etcdctl.
  @Suite struct `Automatic compaction` {
    private static let flags = [
      "--auto-compaction-mode", "periodic", "--auto-compaction-retention", "500ms",
    ]

    /// Waits until a revision is compacted, and returns etcdctl's error message.
    @discardableResult
    private func awaitCompaction(
      past revision: Int64, of cluster: StoreCluster, within limit: Duration = .seconds(20)
    ) async throws -> String {
      let etcdctl = try cluster.etcdctl()
      return try await eventually("revision \(revision) is compacted", within: limit) {
        let get = try await etcdctl.run(["get", "any", "--rev", "\(revision)"])
        return get.status == 0 ? nil : get.errors
      }
    }

    private func revision(_ etcdctl: Program) async throws -> Int64 {
      let got = try await etcdctl.run(["get", "any", "-w", "json"])
      let number = try #require(got.output.firstMatch(of: /"revision":([0-9]+)/)).1
      return try #require(Int64(number))
    }

    @Test func `compacted revisions are rejected with the same errors as in etcd`() async throws {
      let ports = try freePorts(2)
      func errorMessages(_ server: StoreCluster.Server) async throws -> [String] {
        try await StoreCluster.serving(1, server: server, ports: ports, flags: Self.flags) {
          cluster in
          let etcdctl = try cluster.etcdctl()
          for number in 1...5 { _ = try await etcdctl.run(["put", "k", "\(number)"]) }
          let rejection = try await awaitCompaction(past: 5, of: cluster)
          let watch = try await etcdctl.run(["watch", "k", "--rev", "2"])
          let newest = try await etcdctl.run(["get", "k"])
          return [
            String(rejection.split(separator: "\n").last ?? ""), watch.output, newest.output,
          ]
        }
      }
      let expected = try await errorMessages(.etcd)
      #expect(expected[0].contains("required revision has been compacted"))
      #expect(try await errorMessages(.keelson) == expected)
    }

    @Test func `invalid compaction flags are rejected with etcd's messages`() async throws {
      let wrong = [
        ["--auto-compaction-mode", "hourly"], ["--auto-compaction-retention", "x"],
        ["--auto-compaction-retention", "5d"], ["--auto-compaction-retention=-1"],
        ["--auto-compaction-mode", "revision", "--auto-compaction-retention", "1.5"],
      ]
      for flags in wrong {
        let directory = try ScratchDirectory()
        let dataFlags = ["--data-dir", "\(directory.path)/data"]
        let theirs = try await Program.etcd.get().run(dataFlags + flags)
        let words = try #require(
          theirs.errors.firstMatch(
            of: /(unknown auto-compaction-mode "hourly"|error parsing CompactionRetention: .*)/)
        ).1
        let ours = try await Program.keelson.get().run(["store", "serve"] + dataFlags + flags)
        #expect(ours.status == 2)
        #expect(ours.errors.contains(words), "\(flags)")
        #expect(!Files.exists("\(directory.path)/data"))
      }
    }

    /// Writes 64 MiB of overwrites under a quota of 32 MiB.
    @Test func `compaction frees memory and disk space, so the quota is never reached`()
      async throws
    {
      let quota = 32 << 20
      let flags = ["--auto-compaction-retention", "300ms", "--quota-backend-bytes", "\(quota)"]
      try await StoreCluster.serving(3, flags: flags) { cluster in
        let etcdctl = try cluster.etcdctl()
        let value = String(repeating: "x", count: 512 << 10)
        for number in 0..<128 {
          let put = try await etcdctl.run(["put", "k\(number % 2)"], input: value)
          guard put.status == 0 else {
            throw ConditionTimeout(what: "put \(number)", seconds: 0, detail: "\(put)")
          }
        }
        #expect(try await etcdctl.run(["alarm", "list"]).output == "")
        for index in 0..<3 {
          try await eventually("the store of member \(index) is small", within: .seconds(20)) {
            let status = try await cluster.etcdctl(index).run(["endpoint", "status", "-w", "json"])
            let sizes = [/"dbSize":([0-9]+)/, /"dbSizeInUse":([0-9]+)/].compactMap {
              status.output.firstMatch(of: $0).flatMap { Int($0.1) }
            }
            return sizes.count == 2 && sizes.allSatisfy { $0 < 4 << 20 } ? true : nil
          }
          // Only two values remain, plus the log, whose size is unchanged.
          try await eventually("the files of member \(index) are small", within: .seconds(20)) {
            try segmentBytes(cluster.members[index].dataDirectory) < 4 << 20 ? true : nil
          }
        }
        let newest = try await revision(etcdctl)
        try await eventually("all history is compacted") {
          let page = try await cluster.curl().run(["\(cluster.clientURL(0))/metrics"]).output
          let compacted = page.firstMatch(of: /\netcd_debugging_mvcc_compact_revision ([0-9]+)/)
          let last = page.firstMatch(of: /\netcd_debugging_mvcc_db_compaction_last ([1-9][0-9]+)/)
          return compacted.flatMap { Int64($0.1) } == newest && last != nil ? true : nil
        }
      }
    }

    private func segmentBytes(_ directory: String) throws -> Int {
      var bytes = 0
      for name in try Files.list(directory) {
        let path = "\(directory)/\(name)"
        do {
          let status = try Files.status(path)
          if name.hasSuffix(".segment") { bytes += Int(status.size) }
          if status.kind == .directory { bytes += try segmentBytes(path) }
        } catch let error as Errno where error == .notFound {
          // A checkpoint has removed or renamed it since the directory was listed.
        }
      }
      return bytes
    }

    /// Restarts the store after the revision of an idle watch is compacted, so that the watch
    /// cannot resume.
    private func restart(_ cluster: StoreCluster) async throws {
      let etcdctl = try cluster.etcdctl()
      for number in 1...3 { _ = try await etcdctl.run(["put", "other", "\(number)"]) }
      try await awaitCompaction(past: try await revision(etcdctl) - 1, of: cluster)
      try await cluster.kill(0)
      try await cluster.start(0)
      try await cluster.awaitHealth(of: 0)
    }

    @Test func `a component relists after its watch revision was compacted`() async throws {
      try await StoreCluster.serving(1, flags: Self.flags) { cluster in
        let scratch = try ScratchDirectory()
        let objects = StoreObjects(etcdctl: try cluster.etcdctl())
        try await objects.putNamespace("default")
        let copy = try await ComponentReplica.start(
          ["controller-manager", "--only", "replicaset,serviceaccount"], on: cluster, in: scratch,
          named: "manager")
        try await objects.putReplicaSet("web", replicas: 2)
        try await eventually("two pods", within: .seconds(20)) {
          try await objects.pods() == ["web": 2] ? true : nil
        }
        // A later status write would move the watch past the compacted revision.
        try await eventually("the status counts both pods") { () -> Bool? in
          let stored = try await objects.etcdctl.run(["get", "/registry/replicasets/default/web"])
          return stored.output.contains(#""fullyLabeledReplicas":2"#) ? true : nil
        }
        try await restart(cluster)
        try await objects.putReplicaSet("web", replicas: 5)
        try await eventually("five pods", within: .seconds(30)) {
          try await objects.pods() == ["web": 5] ? true : nil
        }
        let log = try copy.running.errors()
        #expect(log.contains("watch revision was compacted; relisting"))
        try await copy.running.kill()
      }
    }

    @Test func `an agent relists after its watch revision was compacted, and keeps its pods`()
      async throws
    {
      try await AgentNode.serving(flags: Self.flags) { node, cluster in
        try await node.putDesiredPod("pod-a", "sleep 1000")
        try await eventually("the first pod runs") {
          try node.startedPIDs("pod-a").isEmpty ? nil : true
        }
        try await restart(cluster)
        try await node.putDesiredPod("pod-b", "sleep 1000")
        try await eventually("the second pod runs", within: .seconds(30)) {
          try node.startedPIDs("pod-b").isEmpty ? nil : true
        }
        #expect(try node.startedPIDs("pod-a").count == 1)
      }
    }
  }
}
