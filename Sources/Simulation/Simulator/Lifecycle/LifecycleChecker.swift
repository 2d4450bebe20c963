import Base
import ClusterCore

/// The invariants of a cluster after all faults have ended and the operator has finished.
struct LifecycleChecker {
  let run: LifecycleRun

  private var cluster: ModelCluster { run.cluster }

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
    let (hosts, list) = (run.expected.map { cluster.hosts[$0] }, store.records.list)
    guard Set(list.hosts.map(\.uid)) == Set(hosts.map { $0.files.plan?.uid ?? "" }) else {
      return "the store lists the hosts \(list.hosts.map(\.name)), not \(hosts.map(\.name))"
    }
    guard Set(list.hosts.map(\.podRangeIndex)).count == hosts.count else {
      return "two hosts have the same pod CIDR"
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
      return host.processes == nil ? nil : "is running, but it is not part of the cluster"
    }
    guard host.runsAgent, (try? cluster.storeIndex(for: index)) == store else {
      return "has no access to the store"
    }
    if host.roles.contains(.store), cluster.servingStore(on: index) != store {
      return "has no serving member"
    }
    if host.roles.isServer, host.files.plan.map(servers.contains) != true {
      return "is not announced"
    }
    guard host.files.servers == servers else { return "has an outdated server list" }
    guard host.files.caBundle == cluster.stores[store].caBundle,
      cluster.hasCurrentCertificate(index)
    else { return "has outdated certificates" }
    guard host.processes?.versions.values.allSatisfy({ $0 == host.installedVersion }) == true else {
      return "runs an outdated version"
    }
    return host.files.journal == nil ? nil : "has an unfinished restore"
  }
}
