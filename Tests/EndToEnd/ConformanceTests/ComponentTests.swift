import Base
import JSON
import Linux
import Testing

extension Conformance {
  /// Runs replicas of `keelson controller-manager` and `scheduler` as processes against a real
  /// store.
  @Suite struct `Control plane components` {
    private let manager = ["controller-manager", "--only", "replicaset,serviceaccount"]

    /// Runs `body` with a store, the namespace default, and two replicas, of which the first is the
    /// leader.
    private func withTwoReplicas(
      _ body: (StoreCluster, StoreObjects, ComponentReplica, ComponentReplica) async throws -> Void
    ) async throws {
      try await StoreCluster.serving(1) { cluster in
        let scratch = try ScratchDirectory()
        let objects = StoreObjects(etcdctl: try cluster.etcdctl())
        try await objects.putNamespace("default")
        let first = try await ComponentReplica.start(
          manager, on: cluster, in: scratch, named: "first")
        try await eventually("the first copy acts") {
          try await first.isActive("replicaset") ? true : nil
        }
        let second = try await ComponentReplica.start(
          manager, on: cluster, in: scratch, named: "second")
        try await eventually("the second copy stands by") {
          try await second.get("/readyz").output == "ok" ? true : nil
        }
        do {
          try await body(cluster, objects, first, second)
        } catch {
          throw ConditionTimeout(
            what: "\(error)", seconds: 0,
            detail: "first:\n\(try first.running.errors())\nsecond:\n\(try second.running.errors())"
          )
        }
        for copy in [first, second] { try await copy.running.kill() }
      }
    }

    @Test func `a standby takes over after the leader is killed`() async throws {
      try await withTwoReplicas { _, objects, first, second in
        try await objects.putReplicaSet("web", replicas: 2)
        try await eventually("two pods") { try await objects.pods() == ["web": 2] ? true : nil }
        #expect(try await second.isLeader("replicaset") == false)
        try await first.running.kill()
        try await objects.putReplicaSet("web", replicas: 5)
        // The 10 s lease must expire first.
        try await eventually("five pods", within: .seconds(20)) {
          try await objects.pods() == ["web": 5] ? true : nil
        }
        #expect(try await second.isLeader("replicaset"))
        // The metrics have Kubernetes' names and paths.
        #expect(try await second.metric("workqueue_adds_total{name=\"replicaset\"}") >= 1)
        try await eventually("the work queue is empty") {
          try await second.metric("workqueue_depth{name=\"replicaset\"}") == 0 ? true : nil
        }
        for path in ["/healthz", "/livez", "/readyz"] {
          #expect(try await second.get(path).output == "ok")
        }
        #expect(try await second.get("/nowhere").output == "404 page not found\n")
        #expect(try await second.metric("keelson_commit_conflicts_total{name=\"replicaset\"}") == 0)
      }
    }

    @Test func `a restarted replica releases its previous lease immediately`() async throws {
      try await StoreCluster.serving(1) { cluster in
        let scratch = try ScratchDirectory()
        let objects = StoreObjects(etcdctl: try cluster.etcdctl())
        try await objects.putNamespace("default")
        func start(_ leaseName: String, _ name: String) async throws -> ComponentReplica {
          try await ComponentReplica.start(
            manager + ["--lease-file", "\(scratch.path)/\(leaseName).lease"], on: cluster,
            in: scratch,
            named: name)
        }
        let first = try await start("1", "first")
        try await eventually("the first copy acts") {
          try await first.isActive("replicaset") ? true : nil
        }
        let second = try await start("2", "second")
        try await eventually("the second copy stands by") {
          try await second.get("/readyz").output == "ok" ? true : nil
        }
        // A third replica with a lease file that is in use revokes no lease.
        let third = try await start("1", "third")
        try await eventually("the third copy stands by") {
          try await third.get("/readyz").output == "ok" ? true : nil
        }
        #expect(try await first.isActive("replicaset"))
        try await third.running.kill()
        try await first.running.kill()
        let fourth = try await start("1", "fourth")
        // This is long before the 10 s lease expires.
        try await eventually("the second copy acts", within: .seconds(4)) {
          try await second.isActive("replicaset") ? true : nil
        }
        for copy in [second, fourth] { try await copy.running.kill() }
      }
    }

    @Test func `on SIGTERM the leader resigns immediately and exits with code 0`() async throws {
      try await withTwoReplicas { _, objects, first, second in
        try first.running.signal(.terminate)
        #expect(try await first.running.waitForExit(within: .seconds(10)) == .exited(code: 0))
        // This is long before a lease expires.
        try await eventually("the second copy acts", within: .seconds(4)) {
          try await second.isActive("replicaset") ? true : nil
        }
        let candidates = try await objects.etcdctl.run([
          "get", "/election/replicaset/", "--prefix", "--keys-only",
        ])
        #expect(candidates.output.split(separator: "\n").count == 1)
        try await objects.putReplicaSet("web", replicas: 1)
        try await eventually("a pod") { try await objects.pods() == ["web": 1] ? true : nil }
      }
    }

    /// A leader that is paused (SIGSTOP) past its lease resumes with half a megabyte of events that
    /// precede the loss of its key. It plans and writes, and the store's fencing check rejects the
    /// write.
    @Test func `the store rejects a late write from a paused leader`() async throws {
      try await withTwoReplicas { _, objects, first, second in
        try await objects.putReplicaSet("web", replicas: 1)
        try await eventually("a pod") { try await objects.pods() == ["web": 1] ? true : nil }
        try first.running.signal(.stop)
        var expected = ["web": 1]
        for number in 1...60 {
          try await objects.putReplicaSet("late-\(number)", replicas: 1, padding: 8_000)
          expected["late-\(number)"] = 1
        }
        try await eventually("the second copy has made the pods", within: .seconds(30)) {
          try await objects.pods() == expected ? true : nil
        }
        #expect(try await second.isLeader("replicaset"))
        try first.running.signal(.continue)
        let rejections = "keelson_commit_fence_refusals_total{name=\"replicaset\"}"
        try await eventually("the fence has refused the first copy") {
          try await first.metric(rejections) >= 1 ? true : nil
        }
        try await eventually("the first copy stands by") {
          try await first.isLeader("replicaset") ? nil : true
        }
        #expect(try await objects.pods() == expected)
        // The former leader takes over again when the new leader exits.
        try second.running.signal(.terminate)
        _ = try await second.running.waitForExit(within: .seconds(10))
        try await objects.putReplicaSet("web", replicas: 3)
        expected["web"] = 3
        try await eventually("the first copy acts again") {
          try await objects.pods() == expected ? true : nil
        }
      }
    }

    @Test func `components read nothing from the store while nothing changes`() async throws {
      try await StoreCluster.serving(1) { cluster in
        let scratch = try ScratchDirectory()
        let objects = StoreObjects(etcdctl: try cluster.etcdctl())
        try await objects.putNamespace("default")
        try await objects.putReplicaSet("web", replicas: 3)
        var copies: [ComponentReplica] = []
        for number in 1...2 {
          for program in ["controller-manager", "scheduler"] {
            copies.append(
              try await ComponentReplica.start(
                [program], on: cluster, in: scratch, named: "\(program)\(number)"))
          }
        }
        try await eventually("the pods are there") {
          try await objects.pods() == ["web": 3] ? true : nil
        }
        // Wait until the reads at startup have finished.
        var before = try await objects.rangesServed(cluster)
        #expect(before.count == 1)
        try await eventually("the components rest") {
          try await Task.sleep(for: .seconds(1))
          let now = try await objects.rangesServed(cluster)
          defer { before = now }
          return now == before ? true : nil
        }
        // Wait for several lease renewals.
        try await Task.sleep(for: .seconds(12))
        #expect(try await objects.rangesServed(cluster) == before)
        for copy in copies { try await copy.running.kill() }
      }
    }

    @Test func `invalid flags are rejected with the expected values`() async throws {
      let keelson = try Program.keelson.get()
      let unknown = try await keelson.run(["controller-manager", "--only", "replicasets"])
      #expect(unknown.status == 2)
      #expect(unknown.errors.contains("did you mean replicaset?"))
      let address = try await keelson.run(["scheduler", "--metrics-address", "here"])
      #expect(address.status == 2 && address.errors.contains("--metrics-address"))
      let level = try await keelson.run(["scheduler", "--log-level", "loud"])
      #expect(level.status == 2 && level.errors.contains("--log-level"))
    }
  }
}
