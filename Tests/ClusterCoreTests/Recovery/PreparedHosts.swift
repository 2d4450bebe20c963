import Base
import Testing

@testable import ClusterCore
@testable import Simulator

/// The state of a running cluster, from which each test starts its own copy.
struct PreparedHosts: @unchecked Sendable {
  private let world: Result<SimulatedCluster, any Error>

  /// h0 has all roles, and h1 is a worker node.
  static let pair = PreparedHosts(joining: [.node])
  /// h0 to h2 have all roles, and h3 is a worker node.
  static let four = PreparedHosts(joining: [.all, .all, .node])

  init(_ build: () throws -> TestCluster) {
    world = Result { try build().world }
  }

  init(joining others: [HostRoles], hasAPIAddress: Bool = false, hasSingleCA: Bool = false) {
    self.init {
      let cluster = TestCluster(emptyHosts: 1 + others.count)
      var run = LifecycleRun(seed: 1)
      (run.cluster, run.hasAPIAddress) = (cluster.world, hasAPIAddress)
      run.settings.hasSingleCA = hasSingleCA
      let initialize = try run.command(for: .initialize(0))
      cluster.world = run.cluster
      try cluster.run(initialize)
      for (host, roles) in zip(1..., others) {
        try cluster.run(cluster.join(host, as: roles), on: host)
      }
      cluster.runAgents()
      return cluster
    }
  }

  /// The host agents restart, because their watches are not part of the state.
  func start() throws -> TestCluster {
    let cluster = TestCluster(emptyHosts: 0)
    cluster.world = try world.get()
    for host in cluster.world.hosts.indices where cluster.world.hosts[host].runsAgent {
      cluster.world.stopProcess(HostMembership.hostAgentName, on: host)
    }
    cluster.runAgents()
    return cluster
  }

  /// Returns the numbers of effects after which a step has just changed something, and is not done.
  static func killPoints(in cluster: TestCluster) -> [Int] {
    let changing = [
      "file.write", "file.re", "file.move", "store.commit", "store.add", "store.remove",
      "process.signal", "process.terminate", "process.start", "data.", "keys.save",
    ]
    return cluster.names.dropLast().enumerated().filter { _, name in
      !name.hasPrefix("file.read") && changing.contains { name.hasPrefix($0) }
    }.map { $0.offset + 1 }
  }

  /// Returns the processes of a host that are not the same as in an earlier state.
  static func restarted(on host: Int, in cluster: TestCluster, since old: SimulatedCluster)
    -> Set<String>
  {
    let (before, after) = (old.hosts[host].processes, cluster.world.hosts[host].processes)
    return Set(before.keys.filter { before[$0]?.identity.pid != after[$0]?.identity.pid })
  }
}
