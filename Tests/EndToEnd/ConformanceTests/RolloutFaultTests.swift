import Base
import Linux
import Testing

extension Conformance {
  /// Kills each component at five seeded moments during a rollout. Afterward, the store and the
  /// host must match the desired state, with no missing or leftover processes.
  @Suite struct `A rollout of real processes` {
    private static let moments = 5
    private static let longestDelay = 600_000

    private func survive(
      _ part: String, seed: UInt64,
      kill: (RolloutCluster, Int) async throws -> Void,
      repair: (RolloutCluster) async throws -> Void = { _ in }
    ) async throws {
      var random = PRNG(seed: seed)
      try await RolloutCluster.serving { cluster in
        try await cluster.rollOut()
        try await cluster.awaitConvergence("the first version runs")
        for moment in 0..<Self.moments {
          try await cluster.rollOut()
          let due = Machine.now() + .microseconds(random.randomBelow(Self.longestDelay))
          while Machine.now() < due { try await Task.sleep(for: .milliseconds(1)) }
          try await kill(cluster, random.randomBelow(100))
          try await repair(cluster)
          try await cluster.awaitConvergence("\(part) was killed, moment \(moment)")
        }
      }
    }

    @Test func `survives the loss of the store's leader`() async throws {
      var killed = 0
      try await survive("the store's leader", seed: 1) { cluster, _ in
        killed = try await cluster.store.leader()
        try await cluster.store.kill(killed)
      } repair: { cluster in
        try await cluster.store.start(killed)
        try await cluster.store.awaitHealth(of: killed)
      }
    }

    @Test(arguments: ["deployment", "scheduler"])
    func `survives the loss of a reconciler's leader`(reconciler: String) async throws {
      var killed = ""
      try await survive("the leader of \(reconciler)", seed: 2) { cluster, _ in
        killed = try await cluster.leader(of: reconciler)
        try await cluster.kill(killed)
      } repair: { cluster in
        try await cluster.start(killed)
      }
    }

    @Test func `survives the loss of a node agent`() async throws {
      var killed = ""
      try await survive("an agent", seed: 3) { cluster, choice in
        killed = "agent-" + RolloutCluster.nodes[choice % RolloutCluster.nodes.count]
        try await cluster.kill(killed)
      } repair: { cluster in
        try await cluster.start(killed)
      }
    }

    @Test func `survives the loss of a pod supervisor`() async throws {
      try await survive("a supervisor", seed: 4) { cluster, choice in
        let node = RolloutCluster.nodes[choice % RolloutCluster.nodes.count]
        do {
          try await cluster.supervisor(on: node, choice: choice)?.signal(.kill)
        } catch let error as Errno where error == .noProcess {
          // The rollout has removed its pod since the supervisors were listed.
        }
      }
    }
  }
}
