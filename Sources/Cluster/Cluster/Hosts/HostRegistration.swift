import Base
import ClusterCore
import CommandKit
import Crypto
import EventLoop
import JSON
import Linux

/// Keeps this host's record in the store, which loses it when it is restored from an older backup.
struct HostRegistration {
  let plan: ClusterPlan
  let folder: ClusterDirectory
  let loop: EventLoop

  /// The error for a host that is no longer part of the cluster and must not run.
  struct Rejected: Error, CustomStringConvertible {
    let message: String
    var description: String { message }
  }

  /// Registers the host again if the store has lost its record, and returns true in that case.
  func ensure(in records: ClusterRecords, _ store: HostStore) async throws -> Bool {
    let membership = try plan.requireMembership()
    var host = membership.host
    host.isServing = membership.isAnnounced
    let history = try HostHistory(in: folder, adding: records)
    // The list is empty until the first host has finished `init`.
    if records.roster.hosts.isEmpty { return false }
    if history.registration(of: host, in: records.roster) == .registered { return false }
    do {
      if plan.roles.isServer {
        try checkAuthorities(records)
        try await store.registerAgain(host, historyIn: folder)
      } else {
        try await registerNode(host, history, records.roster)
      }
    } catch let refusal as HostList.Refusal {
      throw Rejected(message: refusal.message)
    }
    return true
  }

  /// Writes this host's address and roles to a record that differs, and returns true in that case.
  /// `isStarting` means that no change can be in progress, because the caller has the lock of `up`.
  func updateRecord(in records: ClusterRecords, _ store: HostStore, isStarting: Bool) async throws
    -> Bool
  {
    let host = try plan.requireMembership().host
    guard let record = records.roster[host.name], record.uid == host.uid else { return false }
    switch host.disagreement(with: record) {
    case .rolesChanging where isStarting: throw CommandError(.rolesChanging(record.roles))
    case .addressChanging where isStarting, .recordOutdated: break
    case .rolesChanging, .addressChanging, nil: return false
    }
    if plan.roles.isServer {
      _ = try await store.change(to: host, in: plan, historyIn: folder, loop: loop)
    } else {
      _ = try await BootstrapClient(folder: folder, loop: loop).change(to: host, token: nil, plan)
    }
    return true
  }

  /// Returns true if this host is known to be removed. The store rejects the certificates of such a
  /// host, so this asks the bootstrap servers.
  func isRemoved() async throws -> Bool {
    let uid = try plan.requireMembership().host.uid
    if try HostHistory(in: folder, adding: ClusterRecords()).removed.contains(uid) { return true }
    return await BootstrapClient(folder: folder, loop: loop).isRemoved(plan)
  }

  /// A node cannot write the host list, so the bootstrap server does that as part of a renewal. The
  /// server's history may be more complete than the node's.
  private func registerNode(_ host: Host, _ history: HostHistory, _ roster: HostList) async throws {
    if history.removed.contains(host.uid) { try history.checkRegistration(of: host, in: roster) }
    do {
      _ = try await BootstrapClient(folder: folder, loop: loop).renew(plan)
    } catch {
      try history.checkRegistration(of: host, in: roster)
      throw error
    }
  }

  private func checkAuthorities(_ records: ClusterRecords) throws {
    guard let key = try SymmetricKey.ofCluster(in: folder) else { return }
    do {
      _ = try records.authorities?.signers(key: key)
    } catch {
      throw Rejected(
        message: "the store contains the data of another cluster; if you restored that cluster's "
          + "snapshot, also restore its cluster.json file and pki directory")
    }
  }
}

extension HostStore {
  /// Writes the record of a host that the store has lost. Throws `HostList.Refusal` if the host was
  /// removed or conflicts with another.
  func registerAgain(_ host: Host, historyIn folder: ClusterDirectory) async throws {
    _ = try await update { records in
      try HostHistory(in: folder, adding: records).checkRegistration(of: host, in: records.roster)
      return records.roster.hosts.first { $0.uid == host.uid } ?? host
    }
  }
}

extension ClusterRecords {
  /// Returns the cluster's hosts, including those that have yet to register again after a restore.
  func allHosts(historyIn folder: ClusterDirectory) throws -> HostList {
    try HostHistory(in: folder, adding: self).includingMissing(roster)
  }
}

extension HostHistory {
  /// Reads this host's history, and adds the store's records.
  init(in folder: ClusterDirectory, adding records: ClusterRecords) throws {
    let path = folder.hostHistoryFile
    let stored = Files.exists(path) ? try Files.read(path) : Bytes()
    self.init(try? JSONValue(parsing: stored))
    record(records.roster, removed: records.removed)
    record(records.revocations, hosts: records.roster, reports: records.reports)
  }

  /// Only the host agent writes the file, so this takes no lock.
  func save(in folder: ClusterDirectory) throws {
    try Files.update(folder.hostHistoryFile, to: Bytes(json.text(.indented) + "\n"))
  }
}
