import Base
import Testing

@testable import ClusterCore
@testable import Simulator

/// A cluster with a backup, and the operator's commands for restoring it.
struct RestoreScenario {
  let cluster: TestCluster

  /// The backup has the user's value 1, and the cluster then changes it to 2.
  init(_ hosts: PreparedHosts) throws {
    cluster = try hosts.start()
    cluster.store.userValue = 1
    _ = try command(.backUp(0))
    cluster.store.userValue = 2
    cluster.world.advanceTime(by: .seconds(180))
  }

  init(resuming cluster: TestCluster) {
    self.cluster = cluster
  }

  private func command(_ task: OperatorTask) throws -> HostStep {
    var run = LifecycleRun(seed: 1)
    (run.cluster, run.firstRestoredStore) = (cluster.world, 1)
    defer { cluster.world = run.cluster }
    return try run.command(for: task)
  }

  func restore(on host: Int) throws -> HostStep { try command(.restore(host)) }

  /// Powers off the servers, restores the backup on a new host, and returns that host.
  @discardableResult func replaceServers() throws -> Int {
    for host in cluster.world.hosts.indices where cluster.world.hosts[host].roles.isServer {
      cluster.powerOff(host)
    }
    let host = cluster.addHost()
    try cluster.run(restore(on: host), on: host)
    return host
  }

  func reconnect(to server: Int) -> HostStep {
    HostReconnection.reconnect(to: "\(cluster.world.hosts[server].address)", then: HostStart())
  }

  /// Returns the user's value in the store that a host uses.
  func value(on host: Int) -> Int? {
    cluster.world.connectedStore(of: host).map { cluster.world.stores[$0].userValue }
  }

  var hostNames: [String] { cluster.store.records.hostList.hosts.map(\.name).sorted() }
}
