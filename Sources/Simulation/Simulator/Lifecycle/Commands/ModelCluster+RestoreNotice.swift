import Base
import ClusterCore

/// Simulates how host agents resolve a conflict between a restored cluster and the original
/// cluster.
extension ModelCluster {
  mutating func notifyPreRestoreServers(from host: Int) {
    var replaced = hosts[host].files.preRestoreServers
    guard !replaced.addresses.isEmpty else { return }
    replaced.update(servers: hosts[host].files.servers)
    if replaced != hosts[host].files.preRestoreServers {
      hosts[host].files.preRestoreServers = replaced
    }
    for receiver in replaced.addresses.compactMap(self.host(at:)) {
      guard hosts[receiver].runsAgent, let old = hosts[receiver].files.plan, old.roles.isServer,
        canReach(host, receiver), acceptsCertificate(receiver, host, checksDates: false),
        !bootstrapServers(of: receiver, at: [hosts[host].address]).isEmpty
      else { continue }
      if hosts[host].files.history.removed.contains(old.uid) {
        receiveRestoreNotice(on: receiver, from: host, isReplaced: true)
      } else if hosts[receiver].files.member != nil, let store = try? storeIndex(for: host),
        stores[store].memberPlan(for: old).entry == nil
      {
        receiveRestoreNotice(on: receiver, from: host, isReplaced: false)
      }
    }
  }

  mutating func checkServingAfterRestore(on host: Int, restore: WallTime?) {
    guard hosts[host].roles.isServer, let store = servingStoreThatHasNode(on: host) else { return }
    let servers = hosts.indices.filter {
      $0 == host || restore != nil && hosts[$0].files.member?.store == store && canReach(host, $0)
    }
    let started = servers.compactMap { hosts[$0].processes?.started }.min() ?? now
    let uptime = Duration.milliseconds(now.milliseconds - started.milliseconds)
    updateRestoreConflict(on: host) {
      $0.recordClusterServing(uptime: uptime, restore: restore, now: $1)
    }
  }

  /// Applies `change` to the host's stored `RestoreConflict`, passing the host's current time.
  mutating func updateRestoreConflict(
    on host: Int, _ change: (inout RestoreConflict, WallTime) -> Void
  ) {
    var conflict = hosts[host].files.conflict
    change(&conflict, time(on: host))
    if conflict != hosts[host].files.conflict { hosts[host].files.conflict = conflict }
  }

  private mutating func receiveRestoreNotice(on host: Int, from sender: Int, isReplaced: Bool) {
    let address = hosts[sender].address
    let age = hosts[sender].files.conflict.restoreAge(at: time(on: sender))
    let restore = RestoreConflict.restoreTime(age: age, now: time(on: host))
    checkServingAfterRestore(on: host, restore: restore)
    if hosts[host].files.conflict.wasClusterServing(since: restore, bug: bug) || hasSingleCA {
      return updateRestoreConflict(on: host) { $0.recordOtherCluster(at: address, now: $1) }
    }
    // Each restore first advances the clock by a minute, so a process that started before the
    // restore is at least a minute old.
    let isOlder = now.milliseconds - (hosts[host].processes?.started ?? now).milliseconds >= 60_000
    checkInvariant(
      !isOlder || servingStoreThatHasNode(on: host) == nil,
      "\(hosts[host].name) was serving, and stopped for a restored copy")
    hosts[host].processes = nil
    if isReplaced { hosts[host].files.conflict.replacedBy = address }
  }

  private func servingStoreThatHasNode(on host: Int) -> Int? {
    let own =
      hosts[host].roles.contains(.store) ? servingStore(on: host) : try? storeIndex(for: host)
    guard let own else { return nil }
    let hasNode = hosts.indices.contains {
      hosts[$0].runsAgent && hosts[$0].roles.contains(.node) && (try? storeIndex(for: $0)) == own
    }
    return hasNode ? own : nil
  }
}
