import Base
import JSON
import Linux
import NodeAgent
import NodeAgentCore
import Testing

extension Conformance {
  /// Tests `keelson agent` with real pods against a store, including kills at the worst times.
  @Suite struct `The node agent` {
    @Test func `the agent starts a pod, reports its status, and removes both on deletion`()
      async throws
    {
      try await AgentNode.serving { node, _ in
        try await node.putDesiredPod("u1", "echo hello; exec sleep 60")
        let container = try await node.running("u1")
        let pid = try #require(try node.startedPIDs("u1").first)
        #expect(container["containerID"]?.string?.hasPrefix("process://\(pid)/") == true)
        let report = try #require(try await node.status("u1"))
        #expect(report["status"]?["phase"]?.string == "Running")
        #expect(report["desiredRevision"]?.int64 ?? 0 > 0)
        let log = node.directory("u1").logPath(container: "main", attempt: 1)
        try await eventually("the log has the output") {
          try Files.read(log).text.hasSuffix(" stdout F hello\n") ? true : nil
        }
        let own = try await node.get("/nodes/n1/actual/node")
        #expect(own?.contains(#""kind":"Node""#) == true)
        try await node.deleteDesiredPod("u1")
        try await eventually("the report goes") {
          try await node.status("u1") == nil ? true : nil
        }
        #expect(try node.livePIDs("u1").isEmpty)
        #expect(!Files.exists(node.directory("u1").path))
      }
    }

    /// The pods' supervisors may have used all inotify instances before the agent restarts.
    @Test func `the agent manages pods without an inotify instance`() async throws {
      let keelson = try AgentNode.keelson(withoutInotify: "instances")
      try await AgentNode.serving(keelson: keelson) { node, _ in
        try await node.putDesiredPod("u1", "exec sleep 60")
        _ = try await node.running("u1")
        try await node.killAgent()
        try await node.startAgent()
        try await node.deleteDesiredPod("u1")
        try await eventually("the report goes") {
          try await node.status("u1") == nil ? true : nil
        }
        #expect(try node.livePIDs("u1").isEmpty)
        #expect(!Files.exists(node.directory("u1").path))
      }
    }

    @Test func `the reason why a supervisor cannot start is reported in the pod status`()
      async throws
    {
      try await AgentNode.serving { node, _ in
        // A directory cannot be used as a lock file.
        let lock = node.directory("u1").lockPath
        try Files.makeDirectories(lock)
        try await node.putDesiredPod("u1", "exec sleep 60")
        let waiting = try await node.container("u1", "u1 says why it waits") {
          $0["state"]?["waiting"]?["reason"]?.string == "CreateContainerError"
        }
        let message = waiting["state"]?["waiting"]?["message"]?.string
        #expect(message?.hasPrefix("pod-supervisor: cannot start the pod supervisor in ") == true)
        try Files.removeTree(lock)
        _ = try await node.running("u1")
      }
    }

    @Test func `a pod that is being deleted is stopped, and its final status is reported`()
      async throws
    {
      try await AgentNode.serving { node, _ in
        let script = "trap 'exit 5' TERM; while :; do sleep 60 & wait $!; done"
        try await node.putDesiredPod("u1", script)
        _ = try await node.running("u1")
        try await node.putDesiredPod(
          "u1", script, metadata: [("deletionTimestamp", "2026-11-22T17:30:00Z")])
        let ended = try await node.container("u1", "u1 has ended") {
          $0["state"]?["terminated"] != nil
        }
        #expect(ended["state"]?["terminated"]?["exitCode"]?.int64 == 5)
        #expect(try await node.status("u1")?["status"]?["phase"]?.string == "Failed")
        #expect(try node.livePIDs("u1").isEmpty)
      }
    }

    @Test func `a failing pod is restarted with increasing backoff`() async throws {
      try await AgentNode.serving { node, _ in
        try await node.putDesiredPod("u1", "exit 7")
        let waiting = try await node.container("u1", "u1 waits") {
          $0["restartCount"]?.int64 ?? 0 >= 2
            && $0["state"]?["waiting"]?["reason"]?.string == "CrashLoopBackOff"
        }
        #expect(waiting["lastState"]?["terminated"]?["exitCode"]?.int64 == 7)
        // The delays between starts are 0, 0.3, 0.6 and 1.2 s, so five starts within two seconds
        // are too many.
        let starts = try node.startedPIDs("u1").count
        #expect(starts <= 4)
      }
    }

    @Test func `a memory limit is enforced, or the node reports that it is not`() async throws {
      try await AgentNode.serving { node, _ in
        // tail buffers the last line, which never ends: 200 MB against a limit of 50 MB.
        try await node.putDesiredPod(
          "u1", "head -c 200000000 /dev/zero | tail", policy: "Never", limits: ["memory": "50M"])
        let ended = try await node.container("u1", "u1 has ended") {
          $0["state"]?["terminated"] != nil
        }
        let terminated = ended["state"]?["terminated"]
        let own = try #require(try await node.get("/nodes/n1/actual/node"))
        let isolation = try JSONValue(parsing: Bytes(own))["isolation"]
        if isolation?["keptLimits"]?.array?.contains("memory") == true {
          #expect(terminated?["reason"]?.string == "OOMKilled")
          #expect(terminated?["exitCode"]?.int64 == 137)
        } else {
          #expect(isolation?["notKeptLimits"]?.array?.contains("memory") == true)
          #expect(terminated?["exitCode"]?.int64 == 0)
        }
      }
    }

    @Test
    func `the agent takes over a heartbeat key without a lease, but waits for another agent's`()
      async throws
    {
      try await AgentNode.serving { node, cluster in
        let etcdctl = try cluster.etcdctl()
        func lease() async throws -> Int64? {
          let found = try await etcdctl.run(["get", "/nodes/n1/heartbeat", "-w", "json"])
          return try JSONValue(parsing: Bytes(found.output))["kvs"]?[0]?["lease"]?.int64
        }
        try await eventually("the heartbeat stands") { try await lease() }
        try await node.killAgent()
        try await node.run(["del", "/nodes/n1/heartbeat"])
        try await node.run(["put", "/nodes/n1/heartbeat", ""])
        try await node.startAgent()
        try await eventually("it is under a lease again") { try await lease() }
        try await node.killAgent()
        let grant = try await etcdctl.run(["lease", "grant", "3"])
        let other = try #require(grant.output.split(separator: " ").dropFirst().first)
        try await node.run(["put", "/nodes/n1/heartbeat", "", "--lease=\(other)"])
        try await node.putDesiredPod("u1", "exec sleep 60")
        try await node.startAgent()
        // Fencing: the agent reads the desired pods with its session, after the other agent's lease
        // has expired.
        _ = try await node.running("u1")
        let now = try await lease()
        #expect(now != nil && now != Int64(other, radix: 16))
      }
    }

    @Test func `an invalid pod spec is reported as CreateContainerConfigError`() async throws {
      try await AgentNode.serving { node, _ in
        try await node.run(["put", node.desiredKey("u1"), "{\"spec\":{}}"])
        let status = try await eventually("u1 is refused") {
          try await node.status("u1")?["status"]
        }
        #expect(status["phase"]?.string == "Pending")
        #expect(status["reason"]?.string == "CreateContainerConfigError")
        #expect(status["message"]?.string == "spec.containers is missing")
      }
    }

    @Test func `a new agent adopts the pods of a killed one and reports those that exited`()
      async throws
    {
      try await AgentNode.serving { node, _ in
        try await node.putDesiredPod("stays", "exec sleep 60")
        try await node.putDesiredPod(
          "ends", "while [ ! -e '\(node.scratch.path)/go' ]; do sleep 0.05; done; exit 9",
          policy: "Never")
        _ = try await node.running("stays")
        _ = try await node.running("ends")
        try await node.killAgent()
        _ = try node.scratch.write("go", "")
        try await eventually("the end is on record") { () -> Bool? in
          guard case .exited? = try node.directory("ends").readObservedState()?["main"]?.state
          else { return nil }
          return true
        }
        try await node.startAgent()
        let ended = try await node.container("ends", "the end is reported") {
          $0["state"]?["terminated"] != nil
        }
        #expect(ended["state"]?["terminated"]?["exitCode"]?.int64 == 9)
        _ = try await node.running("stays")
        #expect(try node.startedPIDs("stays").count == 1 && node.startedPIDs("ends").count == 1)
        #expect(try node.livePIDs("stays") == node.startedPIDs("stays"))
      }
    }

    /// Each start appends a line, so a duplicate start is detected.
    @Test(arguments: 0..<8)
    func `no container runs twice if the agent and supervisors are killed at any time`(
      seed: Int
    ) async throws {
      try await AgentNode.serving { node, _ in
        var random = PRNG(seed: UInt64(seed))
        try await node.putDesiredPod("u1", "exec sleep 600")
        for _ in 0..<3 {
          let moment = Machine.now() + .microseconds(Int64(random.randomBelow(120_000)))
          while Machine.now() < moment { try await Task.sleep(for: .milliseconds(1)) }
          if random.randomBool(Probability(1, in: 2)), let supervisor = try node.supervisor("u1") {
            try supervisor.signal(.kill)
          }
          try await node.killAgent()
          #expect(try node.livePIDs("u1").count <= 1)
          try await node.startAgent()
        }
        // The status lags behind a kill. Once it has caught up, it accounts for every start.
        _ = try await node.container(
          "u1", "the report accounts for every start", within: .seconds(20)
        ) {
          guard $0["state"]?["running"] != nil, let restarts = $0["restartCount"]?.int64 else {
            return false
          }
          return (try? node.startedPIDs("u1").count <= Int(restarts) + 1) == true
            && (try? node.livePIDs("u1").count) == 1
        }
      }
    }

    @Test func `a lost supervisor is replaced, and its processes keep running`() async throws {
      try await AgentNode.serving { node, _ in
        func replaceSupervisor() async throws {
          let lost = try #require(try node.supervisor("u1"))
          try lost.signal(.kill)
          try await eventually("the next supervisor") {
            try node.supervisor("u1").flatMap { $0 == lost ? nil : $0 }
          }
        }
        try await node.putDesiredPod("u1", "exec sleep 60")
        _ = try await node.running("u1")
        try await replaceSupervisor()
        // The process is the agent's child by now.
        try Process(pid: #require(try node.livePIDs("u1").first)).signal(.user1)
        let container = try await node.running("u1", restarts: 1)
        #expect(container["lastState"]?["terminated"]?["exitCode"]?.int64 == 138)
        // The agent that must detect the next supervisor's exit is not the one that started it.
        try await node.killAgent()
        try await node.startAgent()
        try await replaceSupervisor()
        _ = try await node.running("u1", restarts: 1)
        #expect(try node.startedPIDs("u1").count == 2 && node.livePIDs("u1").count == 1)
      }
    }

    @Test func `the agent keeps running pods without the store, even after a restart`() async throws
    {
      try await AgentNode.serving { node, cluster in
        try await node.putDesiredPod("u1", "exec sleep 60")
        _ = try await node.running("u1")
        try await cluster.kill(0)
        let first = try #require(try node.livePIDs("u1").first)
        try Process(pid: first).signal(.kill)
        let second = try await eventually("u1 runs again") {
          try node.livePIDs("u1").first { $0 != first }
        }
        try await node.killAgent()
        try await node.startAgent()
        try Process(pid: second).signal(.kill)
        try await eventually("the new agent starts it again") {
          try node.livePIDs("u1").first { $0 != first && $0 != second }
        }
        try await cluster.start(0)
        try await cluster.awaitHealth(of: 0)
        let container = try await node.container(
          "u1", "the store learns of it", within: .seconds(40)
        ) {
          $0["restartCount"]?.int64 ?? 0 >= 2 && $0["state"]?["running"] != nil
        }
        let restarts = Int(container["restartCount"]?.int64 ?? 0)
        try await eventually("every start has left its line") {
          try node.startedPIDs("u1").count == restarts + 1 && node.livePIDs("u1").count == 1
            ? true : nil
        }
      }
    }

    @Test func `the heartbeat has a lease, and is removed when the agent stops`() async throws {
      try await AgentNode.serving { node, cluster in
        let etcdctl = try cluster.etcdctl()
        let lease = try await eventually("the heartbeat stands under a lease") { () -> Int64? in
          let found = try await etcdctl.run(["get", "/nodes/n1/heartbeat", "-w", "json"])
          let value = try JSONValue(parsing: Bytes(found.output))
          return value["kvs"]?[0]?["lease"]?.int64
        }
        let hex = String(lease, radix: 16)
        let remaining = try await etcdctl.run(["lease", "timetolive", hex])
        #expect(remaining.output.contains("granted with TTL(10s)"))
        try await node.killAgent()
        try await eventually("the heartbeat lapses", within: .seconds(20)) {
          let found = try await etcdctl.run(["get", "/nodes/n1/heartbeat"])
          return found.status == 0 && found.output.isEmpty ? true : nil
        }
      }
    }

    @Test func `on SIGTERM the agent exits immediately and leaves its pods running`() async throws {
      try await AgentNode.serving { node, _ in
        try await node.putDesiredPod("u1", "exec sleep 60")
        _ = try await node.running("u1")
        #expect(try await node.signalAgent(.terminate) == .exited(code: 0))
        #expect(try node.livePIDs("u1").count == 1)
      }
    }
  }
}
