import Base
import ClusterCore
import CommandKit
import Cryptography
import EventLoop
import JSON
import Linux

/// Registers this host in the store again if a restore from an older backup has removed it.
struct HostRegistration {
  let plan: ClusterPlan
  let directory: ClusterDirectory
  let loop: EventLoop

  /// The error for a host that is no longer part of the cluster and must not run.
  struct HostRejectedError: Error, CustomStringConvertible {
    let message: String
    var description: String { message }
  }

  func makeRegistrationPlan(_ records: ClusterRecords) throws -> HostRegistrationPlan {
    let membership = try plan.requireMembership()
    return HostRegistrationPlan(
      host: membership.host, servers: membership.servers, list: records.hostList,
      history: try HostMembershipHistory(in: directory, adding: records))
  }

  /// Registers or updates this host in the store, and returns a description of the change.
  func perform(_ step: HostRegistrationPlan.Step, _ records: ClusterRecords, _ store: HostStore)
    async throws -> String
  {
    let localHost = try plan.requireMembership().host
    let client = BootstrapClient(directory: directory, loop: loop)
    let updated = "updated this host's address and roles in the host list"
    switch step {
    case .register(let host):
      try checkCAsBelongToCluster(records)
      do {
        try await store.registerAgain(host, historyIn: directory)
      } catch let rejection as HostList.Rejection {
        throw HostRejectedError(message: rejection.message)
      }
    case .requestRegistration(let conflict):
      do { _ = try await client.renewCertificates(plan) } catch {
        throw conflict.map { HostRejectedError(message: $0.message) } ?? error
      }
    case .announce:
      try await HostJoin(plan: plan, directory: directory, loop: loop, steps: StepPrinter())
        .publishHostRecord()
      return "announced this host's servers again"
    case .update:
      _ = try await store.changeHost(to: localHost, in: plan, historyIn: directory, loop: loop)
      return updated
    case .requestUpdate:
      _ = try await client.requestHostChange(to: localHost, token: nil, plan)
      return updated
    case .reject(let rejection): throw HostRejectedError(message: rejection.message)
    }
    return "registered this host again because the store had no record of it"
  }

  /// Returns whether this host is known to be removed. The store rejects the certificates of a
  /// removed host, so this queries the bootstrap servers.
  func isRemoved() async throws -> Bool {
    let uid = try plan.requireMembership().host.uid
    if try HostMembershipHistory(in: directory).removed.contains(uid) { return true }
    return await BootstrapClient(directory: directory, loop: loop).isHostRemoved(plan)
  }

  private func checkCAsBelongToCluster(_ records: ClusterRecords) throws {
    guard let key = try SymmetricKey.readClusterKey(in: directory) else { return }
    do {
      _ = try records.authorities?.signingCAs(key: key)
    } catch {
      throw HostRejectedError(
        message: "the store contains the data of another cluster; if you restored that cluster's "
          + "snapshot, also restore its cluster.json file and pki directory")
    }
  }
}

extension HostStore {
  /// Writes the record of a host that is missing from the store. Throws `HostList.Rejection` if the
  /// host was removed or conflicts with another host.
  func registerAgain(_ host: Host, historyIn directory: ClusterDirectory) async throws {
    _ = try await updateHost { records in
      try HostMembershipHistory(in: directory, adding: records).hostRecord(
        registering: host, in: records.hostList)
    }
  }
}

extension ClusterRecords {
  /// Returns the cluster's hosts, including those that have yet to register again after a restore.
  func allHosts(historyIn directory: ClusterDirectory) throws -> HostList {
    try HostMembershipHistory(in: directory, adding: self).includingUnregisteredHosts(hostList)
  }
}

extension HostMembershipHistory {
  /// Reads the membership history from this host's file, and adds the hosts in `records`.
  init(in directory: ClusterDirectory, adding records: ClusterRecords = ClusterRecords()) throws {
    self.init(try Files.readJSON(directory.hostHistoryFile))
    record(records.hosts)
  }

  /// Only the host agent writes the file, so this takes no lock.
  func save(in directory: ClusterDirectory) throws {
    try Files.update(directory.hostHistoryFile, to: Bytes(json.text(.indented) + "\n"))
  }
}
