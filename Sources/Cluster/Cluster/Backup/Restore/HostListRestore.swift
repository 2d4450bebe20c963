import Base
import ClusterCore
import CommandKit
import EventLoop
import JSON
import Linux
import Objects
import StoreClient

/// Writes the host list of a restored multi-host cluster to its store.
///
/// The store member listens only on loopback meanwhile, because a host that read the backup's list
/// would switch to servers that no longer exist.
struct HostListRestore {
  let plan: ClusterPlan
  let hosts: RestoredHosts
  let starter: ClusterStarter

  private var directory: ClusterDirectory { starter.directory }

  func run() async throws {
    try await starter.prepareCertificates(plan, isNew: false)
    try await startMember()
    try await StoreClientFactory(plan: plan, directory: directory, loop: starter.loop).withStore {
      store in
      try await updateHosts(in: store)
      try await deleteOrphanedPods(in: store)
      try await updateCAs(in: store)
    }
    let processes = try ClusterProcesses(directory: directory)
    _ = try processes.terminate([try processes.supervisor()].compactMap(\.self), grace: .seconds(5))
    _ = try processes.terminate(
      try plan.members.compactMap { try processes.process($0.name) }, grace: .seconds(10))
  }

  private func startMember() async throws {
    let files = DerivedClusterFiles(directory: directory)
    var table = try files.writeAll()
    table.rows.removeAll { $0.name != plan.members.first?.name }
    for (row, member) in zip(table.rows.indices, plan.members) {
      let urls = [
        "--listen-client-urls": member.clientURL,
        "--listen-node-urls": member.nodeURL(at: .loopback),
      ]
      for (index, flag) in table.rows[row].arguments.dropLast().enumerated() {
        if let url = urls[flag] { table.rows[row].arguments[index + 1] = url }
      }
    }
    try directory.withFilesLocked { try files.write(table, of: plan) }
    try await starter.startSupervisor(plan)
    let readiness = ClusterReadiness(plan: plan, directory: directory, loop: starter.loop)
    for member in plan.members { try await readiness.awaitProcess(member.name) }
  }

  private func updateHosts(in store: HostStore) async throws {
    let stored = try await store.records().hostList
    for host in hosts.hostRecordsToWrite(replacing: stored) {
      _ = try await store.updateHost { _ in host }
    }
    while case let records = try await store.records(),
      hosts.history.excludingRemovedHosts(records.hostList) != records.hostList
    {
      try await store.commit(records.hosts.writes(repeatingRemovalOf: hosts.history))
    }
    let removed = stored.hosts.filter { hosts.history.removed.contains($0.uid) }.map(\.name)
    starter.steps.printStep(
      "hosts",
      "\(hosts.localHost.name) runs the only store member"
        + (removed.isEmpty ? "" : "; removed the old hosts \(removed.joined(separator: ", "))"))
  }

  /// Deletes the pods of Nodes that no longer exist. Otherwise, they would appear to be running and
  /// stay in their Services until the pod garbage collector deletes them.
  private func deleteOrphanedPods(in store: HostStore) async throws {
    let nodes = Set(try await store.objects.list(.node, in: nil).objects.map(\.meta.name))
    let orphans = try await store.objects.list(.pod, in: nil).objects.filter { pod in
      let node = pod.json["spec"]?["nodeName"]?.string ?? ""
      return !node.isEmpty && !nodes.contains(node)
    }
    for pod in orphans { try await store.objects.delete(pod: pod, graceSeconds: 0) }
    if !orphans.isEmpty {
      starter.steps.printStep("pods", "deleted \(orphans.count) on removed Nodes")
    }
  }

  /// Stores this host's CAs if they are newer than the backup, because other hosts also use them.
  private func updateCAs(in store: HostStore) async throws {
    let (stored, revision) = try await store.sharedCAs()
    var restored = stored
    if let localCAs = try SharedCAs.load(in: directory), localCAs.generation > stored.generation {
      restored = localCAs
      starter.steps.printStep("CAs", "kept this host's CAs, which are newer than the backup")
    }
    restored.generation = RestorePlan.caGeneration(
      after: restored.generation, at: Machine.wallTime())
    _ = try await store.replace(casAtRevision: revision, with: restored)
  }
}
