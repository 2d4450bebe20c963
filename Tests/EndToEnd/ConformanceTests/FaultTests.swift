import Base
import Linux
import Testing

extension Conformance {
  /// Members that are killed, or whose disk fails.
  @Suite struct `Faults in a three-member cluster` {
    @Test func `the cluster continues after its leader is killed, and loses no write`() async throws
    {
      try await StoreCluster.serving(3) { cluster in
        let writers = try Writers(cluster.etcdctl())
        let (killed, resumed) = try await writers.during {
          try await eventually("writes flow") { writers.acknowledged.count >= 30 ? true : nil }
          let leader = try await cluster.leader()
          try await cluster.kill(leader)
          let killed = ContinuousClock.now
          // A write that a member acknowledged before it was killed may be counted slightly later.
          let resumed = try await eventually("writes go on") {
            writers.firstAcknowledged(after: killed + .milliseconds(200))
          }
          try await cluster.start(leader)
          try await cluster.awaitHealth(of: leader)
          return (killed, resumed)
        }
        reportDuration("leader-loss", resumed - killed)
        for index in 0..<3 {
          try await eventually("member \(index) holds every acknowledged write") {
            try await writers.lostKeys(to: cluster.etcdctl(index)).isEmpty ? true : nil
          }
        }
      }
    }

    /// The Go client treats "no leader" as the end of a watch. It sends `hasleader`, as Kubernetes
    /// does, and connects to another member as soon as its own fails.
    @Test func `no watch ends when the leader is killed`() async throws {
      try await StoreCluster.serving(3) { cluster in
        let directory = try ScratchDirectory()
        let etcdctl = try cluster.etcdctl()
        var watches: [RunningProgram] = []
        for number in 0..<8 {
          watches.append(
            try etcdctl.start(["watch", "w", "--prefix"], in: directory, named: "watch\(number)"))
        }
        for round in 0..<3 {
          try await eventually("every watch tells of round \(round)", within: .seconds(20)) {
            _ = try await etcdctl.run(["put", "w/\(round)", "v"])
            return try watches.allSatisfy {
              try $0.poll() != nil || $0.output().contains("w/\(round)\n")
            } ? true : nil
          }
          let ended = try watches.filter { try $0.poll() != nil }
          #expect(try ended.map { try $0.errors() } == [])
          let leader = try await cluster.leader()
          try await cluster.kill(leader)
          try await cluster.start(leader)
          try await cluster.awaitHealth(of: leader)
        }
        for watch in watches { try await watch.kill() }
      }
    }

    @Test func `no acknowledged write is lost after all members are killed`() async throws {
      try await StoreCluster.serving(3) { cluster in
        let writers = try Writers(cluster.etcdctl())
        try await writers.during {
          try await eventually("writes flow") { writers.acknowledged.count >= 60 ? true : nil }
          for index in 0..<3 { try await cluster.kill(index) }
        }
        let hashes = try await Self.restartAndHash(cluster)
        #expect(Set(hashes).count == 1)
        for index in 0..<3 {
          #expect(try await writers.lostKeys(to: cluster.etcdctl(index)) == [])
        }
      }
    }

    private static func restartAndHash(_ cluster: StoreCluster) async throws -> [String] {
      for index in 0..<3 { try await cluster.start(index) }
      for index in 0..<3 { try await cluster.awaitHealth(of: index) }
      return try await hashes(cluster)
    }

    /// The members' hashes at one revision.
    private static func hashes(_ cluster: StoreCluster) async throws -> [String] {
      try await eventually("members are at one revision") {
        var hashes: [(revision: String, hash: String)] = []
        for index in 0..<3 {
          let status = try await cluster.etcdctl(index).run(["endpoint", "hashkv", "-w", "json"])
          let revision = status.output.firstMatch(of: /"revision":([0-9]+)/).map { String($0.1) }
          let hash = status.output.firstMatch(of: /"hash":([0-9]+)/).map { String($0.1) }
          hashes.append((revision ?? "none", hash ?? "none \(index)"))
        }
        return Set(hashes.map(\.revision)).count == 1 ? hashes.map(\.hash) : nil
      }
    }

    @Test func `a member whose disk fails stops, and the cluster continues without it`()
      async throws
    {
      let strace = try Program.strace.get().with([
        "-f", "-o", "/dev/null", "-e", "trace=fdatasync", "-e",
        "inject=fdatasync:error=EIO:when=40+",
      ])
      let cluster = try StoreCluster(members: 3)
      do {
        try await cluster.start(0)
        try await cluster.start(1)
        try await cluster.start(2, under: strace)
        for index in 0..<3 { try await cluster.awaitHealth(of: index) }
        let others = try cluster.etcdctl(0).with(["--command-timeout", "3s"])
        let exit = try await eventually("the member stops", within: .seconds(60)) {
          _ = try await others.run(["put", "k", "v"])
          return try await cluster.process(2)?.poll()
        }
        #expect(exit == .exited(code: 1))
        #expect(await cluster.log(of: 2).contains("stopped: a write failed"))
        #expect(await cluster.log(of: 2).contains("Input/output error"))
        #expect(try await others.run(["put", "after", "v"]).status == 0)
        #expect(try await cluster.etcdctl(1).run(["get", "after"]).output == "after\nv\n")
      } catch {
        await cluster.stop()
        throw error
      }
      await cluster.stop()
    }

    @Test func `a member that was down during a checkpoint receives a snapshot`() async throws {
      try await StoreCluster.serving(3) { cluster in
        let leader = try await cluster.leader()
        let lagging = (leader + 1) % 3
        try await cluster.kill(lagging)
        let others = [0, 1, 2].filter { $0 != lagging }
        let etcdctl = try cluster.etcdctl(leader)
        let value = String(repeating: "v", count: 1_000_000)
        // Write more than the 64 MiB of log that are retained for a lagging member.
        for _ in 0..<80 {
          let put = try await etcdctl.run(["put", "large"], input: value)
          guard put.status == 0 else {
            throw ConditionTimeout(what: "a put", seconds: 0, detail: "\(put)")
          }
        }
        try await eventually("both write a checkpoint", within: .seconds(30)) {
          var count = 0
          for index in others where await cluster.log(of: index).contains("checkpoint written") {
            count += 1
          }
          return count == others.count ? true : nil
        }
        _ = try await etcdctl.run(["put", "after", "the checkpoint"])
        try await cluster.start(lagging)
        try await cluster.awaitHealth(of: lagging, within: .seconds(30))
        #expect(await cluster.log(of: lagging).contains("installed a Raft snapshot"))
        #expect(
          try await cluster.etcdctl(lagging).run(["get", "after", "--consistency", "s"]).output
            == "after\nthe checkpoint\n")
        let hashes = try await Self.hashes(cluster)
        #expect(Set(hashes).count == 1)
      }
    }

    @Test func `leadership is transferred when the leader shuts down`() async throws {
      // Without a transfer, the put would time out before the next election.
      try await StoreCluster.serving(3, flags: ["--election-timeout=4000"]) { cluster in
        let leader = try await cluster.leader()
        let startTime = ContinuousClock.now
        try await cluster.signal(leader, .terminate)
        #expect(try await cluster.awaitExit(of: leader) == .exited(code: 0))
        let other = try cluster.etcdctl((leader + 1) % 3)
        #expect(try await other.run(["put", "k", "v", "--command-timeout=3s"]).status == 0)
        reportDuration("leader-transfer", ContinuousClock.now - startTime)
      }
    }
  }
}
