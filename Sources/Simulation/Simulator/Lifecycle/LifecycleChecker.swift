import Base
import ClusterCore
import EtcdAPI

/// The invariants of a cluster after all faults have ended and the operator has finished.
struct LifecycleChecker {
  let run: LifecycleRun

  private var cluster: SimulatedCluster { run.cluster }

  var violation: String? {
    if let task = run.tasks.first {
      return "\(task) keeps failing: \(run.lastError.map { "\($0)" } ?? "")"
    }
    let serving = Set(cluster.hosts.indices.compactMap(cluster.servingStore))
    guard serving.count == 1, let index = serving.first, index >= run.firstCurrentStore else {
      return "the stores \(serving.sorted()) have a quorum, but only the newest should"
    }
    let store = cluster.stores[index]
    guard store.userValue == run.acknowledged else { return "an acknowledged write was lost" }
    let (hosts, list) = (run.expected.map { cluster.hosts[$0] }, store.records.hostList)
    guard Set(list.hosts.map(\.uid)) == Set(hosts.map { $0.record?.uid ?? "" }) else {
      return "the store lists the hosts \(list.hosts.map(\.name)), not \(hosts.map(\.name))"
    }
    guard Set(list.hosts.map(\.podRangeIndex)).count == hosts.count else {
      return "two hosts have the same pod CIDR"
    }
    if let lost = run.data.subtracting(hosts.flatMap(\.disk.inventory).map(\.name)).min() {
      return "the cluster has lost the only copy of \(lost)"
    }
    let members = hosts.filter { $0.roles.contains(.store) }.map(\.memberName).sorted()
    guard store.members.map(\.name).sorted() == members else {
      return "the store has the members \(store.members.map(\.name)), not \(members)"
    }
    for host in cluster.hosts.indices {
      if let problem = hostViolation(of: host, store: index, servers: list.servers) {
        return "\(cluster.hosts[host].name) \(problem)"
      }
    }
    return nil
  }

  private func hostViolation(of index: Int, store: Int, servers: HostList) -> String? {
    let host = cluster.hosts[index]
    guard run.expected.contains(index) else {
      return host.processes.isEmpty ? nil : "is running, but it is not part of the cluster"
    }
    guard host.runsAgent, cluster.connectedStore(of: index) == store else {
      return "has no access to the store"
    }
    if host.roles.contains(.store), cluster.servingStore(on: index) != store {
      return "has no serving member"
    }
    if host.roles.isServer, host.record.map(servers.contains) != true {
      return "is not announced"
    }
    guard host.servers == servers else { return "has an outdated server list" }
    guard host.disk.authorities == cluster.stores[store].records.authorities,
      host.files.plan.flatMap({ cluster.nextRenewal(on: index, $0) }) != nil
    else { return "has outdated certificates" }
    guard host.processes.values.allSatisfy({ $0.build == host.disk.build }) else {
      return "runs an outdated version"
    }
    return !host.files.isRestoring ? nil : "has an unfinished restore"
  }
}
