import Base
import ClusterCore
import CommandKit
import EventLoop
import Linux
import StoreClient

/// Checks whether this host's cluster has a quorum and a connected node. `RestoreConflict` uses the
/// result to decide whether this host stops after a restore on another host.
struct ClusterAvailabilityCheck {
  let directory: ClusterDirectory
  let loop: EventLoop

  /// Saves the result in a file, so that it survives a restart. Returns when to check again.
  func checkAndRecord() async throws -> Duration? {
    let plan = try ClusterPlan.readExisting(in: directory)
    guard plan.roles.isServer else { return nil }
    try await probeCluster(plan, uptime: supervisorUptime(), restore: nil)
    return RestoreConflict.startupPeriod + .seconds(1)
  }

  func wasClusterAvailable(since restore: WallTime, on restored: IPv4Address) async throws -> Bool {
    if try RestoreConflict(in: directory).wasClusterServing(since: restore) { return true }
    let plan = try ClusterPlan.readExisting(in: directory)
    // Use the longest uptime of the store hosts, because this host may be the only one that has
    // just started.
    let endpoint = HealthEndpoint(directory: directory, loop: loop)
    let reports = try await plan.otherServers(with: .store).filter { $0.address != restored }
      .concurrentMap {
        await endpoint.fetchHealth($0, plan: plan).report
      }
    let others = reports.compactMap { $0?.uptimeSeconds }
    try await probeCluster(plan, uptime: others.reduce(supervisorUptime(), max), restore: restore)
    return try RestoreConflict(in: directory).wasClusterServing(since: restore)
  }

  private func supervisorUptime() throws -> Int64 {
    try ClusterProcesses(directory: directory).supervisor().map(HostHealth.ageInSeconds) ?? 0
  }

  private func probeCluster(_ plan: ClusterPlan, uptime: Int64, restore: WallTime?) async throws {
    // Query only the local members. If the restore ran on another host of this cluster, that host's
    // member has the restored data.
    let localEndpoints = plan.members.isEmpty ? nil : plan.members.map(\.clientURL)
    let store = HostStore(
      try StoreClientFactory(plan: plan, directory: directory, loop: loop).client(localEndpoints))
    // The reads fail without a quorum.
    let isServing = try? await store.runAndClose {
      for host in try await store.records().hostList.hosts where host.roles.contains(.node) {
        if try await store.hasHeartbeat(host.name) { return true }
      }
      return false
    }
    guard isServing == true else { return }
    try directory.updateRestoreConflict {
      $0.recordClusterServing(uptime: .seconds(uptime), restore: restore, now: Machine.wallTime())
    }
  }
}
