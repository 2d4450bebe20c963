import Base
import ClusterCore

/// Simulates `keelson reset` and `keelson hosts remove`.
extension ModelCluster {
  func removeHost(_ name: String, on host: Int) throws -> [ModelAtomicAction] {
    let store = try storeIndex(for: host)
    let list = updatedHostHistory(of: host, adding: store).includingUnregisteredHosts(
      stores[store].records.list)
    // The command fails with "not found", from which the operator knows that the host is removed.
    guard list[name] != nil else { return [] }
    let record = try HostRemovalPlan.recordToRemove(
      named: name, in: list, localHost: try localHostRecord(of: host), isRunning: false)
    return removalEffects(of: record, on: host, includesOwn: true)
  }

  func resetHost(_ host: Int, isForced: Bool) throws -> [ModelAtomicAction] {
    guard let own = hosts[host].files.plan else { return [] }
    var record: HostRecord?
    let includesOwn = hosts[host].otherHosts(with: .store).isEmpty
    if !isForced, !isRemoved(host) {
      let store = try storeIndex(for: host, includesOwn: includesOwn)
      record = try HostRemovalPlan.recordToRemove(leaving: own, in: stores[store].records.list)
    }
    return HostRemovalPlan.resetSteps(of: own, record: record).mapToEffects { cluster, step in
      switch step {
      case .stopComponents: cluster.hosts[host].processes?.isMemberOnly = true
      case .remove(let record):
        return cluster.removalEffects(of: record, on: host, includesOwn: includesOwn)
      case .requestRemoval(let record):
        guard let server = cluster.bootstrapServers(of: host).first else {
          throw UnavailableError(operation: "connect to a control plane host")
        }
        return cluster.removalEffects(of: record, on: server, includesOwn: true)
      case .stopStore: cluster.hosts[host].processes = nil
      case .deleteFiles: cluster.hosts[host].files = ModelHost.Files()
      }
      return []
    }
  }

  private func removalEffects(of record: HostRecord, on host: Int, includesOwn: Bool)
    -> [ModelAtomicAction]
  {
    HostRemovalPlan.storeSteps(bug: bug).mapToEffects { cluster, step in
      let store = try cluster.storeIndex(for: host, includesOwn: includesOwn)
      switch step {
      case .removeMember:
        guard let member = cluster.stores[store].memberPlan(for: record).entry else { break }
        try cluster.removeMember(
          member.id, through: try cluster.endpointHost(for: host, includesOwn: includesOwn))
      case .deleteRecords:
        let revocation = HostRevocation(of: record, at: cluster.time(on: host))
        cluster.stores[store].commit(HostRecords.writes(removing: record, revocation))
      }
      return []
    }
  }
}
