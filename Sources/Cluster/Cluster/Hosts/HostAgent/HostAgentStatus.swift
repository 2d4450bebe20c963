import Base
import ClusterCore
import EtcdAPI
import Linux
import StoreClient

/// A host's place in its cluster, as `keelson status` shows it.
struct HostAgentStatus {
  let process: ProcessStatus?
  let state: String
  let isHealthy: Bool

  /// Returns nil for a cluster on one host.
  init?(_ plan: ClusterPlan, processes: ClusterProcesses, store: HostStore) async throws {
    guard let membership = plan.membership else { return nil }
    let host = membership.host
    let held = HeldAddress(membership)
    let holding = try held.flatMap {
      try $0.isHere ? ", holds the API virtual IP \($0.address)" : nil
    }
    var standing = "store not reachable"
    var isListed = false
    do throws(StoreError) {
      let records = try await store.records()
      let roster = records.roster
      isListed = roster[host.name]?.uid == host.uid
      let absence =
        records.removed.contains(host.uid)
        ? "removed: run keelson reset" : "not registered: run keelson up"
      standing = isListed ? "one of \(roster.hosts.count) hosts" : absence
    } catch {
      // The rows of the members and the agent say more.
    }
    process = try processes.process(Membership.keeper)
    state = "\(host.name) at \(host.address), \(standing)\(holding ?? "")"
    isHealthy = process != nil && isListed
  }

  var row: [String] { ClusterStatus.row(Membership.keeper, process, state) }
}
