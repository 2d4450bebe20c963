import Base
import ClusterCore

/// `keelson reset` and `keelson hosts remove`.
extension ModelCluster {
  func remove(_ name: String, on host: Int) throws -> [ModelEffect] {
    let store = try store(for: host)
    let list = history(of: host, adding: store).includingMissing(stores[store].records.list)
    // The command fails with "not found", from which the operator knows that the host is removed.
    guard list[name] != nil else { return [] }
    let record = try HostRemovalPlan.record(
      named: name, in: list, localHost: try plan(of: host), isRunning: false)
    return removal(of: record, on: host, includesOwn: true)
  }

  func reset(_ host: Int, isForced: Bool) throws -> [ModelEffect] {
    guard let own = hosts[host].files.plan else { return [] }
    var record: HostRecord?
    let includesOwn = hosts[host].others(with: .store).isEmpty
    if !isForced, !isRemoved(host) {
      let store = try store(for: host, includesOwn: includesOwn)
      record = try HostRemovalPlan.record(leaving: own, in: stores[store].records.list)
    }
    return HostRemovalPlan.resetSteps(of: own, record: record).effects { cluster, step in
      switch step {
      case .stopComponents: cluster.hosts[host].processes?.isMemberOnly = true
      case .remove(let record):
        return cluster.removal(of: record, on: host, includesOwn: includesOwn)
      case .requestRemoval(let record):
        guard let server = cluster.bootstrapServers(of: host).first else {
          throw Unavailable(operation: "connect to a control plane host")
        }
        return cluster.removal(of: record, on: server, includesOwn: true)
      case .stopStore: cluster.hosts[host].processes = nil
      case .deleteFiles: cluster.hosts[host].files = ModelHost.Files()
      }
      return []
    }
  }

  private func removal(of record: HostRecord, on host: Int, includesOwn: Bool) -> [ModelEffect] {
    HostRemovalPlan.storeSteps(bug: bug).effects { cluster, step in
      let store = try cluster.store(for: host, includesOwn: includesOwn)
      switch step {
      case .removeMember:
        guard let member = cluster.stores[store].members(for: record).entry else { break }
        try cluster.removeMember(
          member.id, through: try cluster.endpoint(for: host, includesOwn: includesOwn))
      case .deleteRecords:
        let revocation = HostRevocation(of: record, at: cluster.time(on: host))
        cluster.stores[store].commit(HostRecords.writes(removing: record, revocation))
      }
      return []
    }
  }
}
