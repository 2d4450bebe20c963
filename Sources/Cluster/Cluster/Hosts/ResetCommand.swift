import Base
import ClusterCore
public import CommandKit
import EventLoop
import Linux

extension Command {
  public static let reset = Command(
    "reset", summary: "Remove this host from its cluster; volumes are kept by default."
  ) {
    var flags = FlagSet.ofCluster("keelson reset")
    flags.declare(
      "force", letter: "f", .boolean,
      help: "reset even if the cluster is unreachable, or would stop working without this host")
    flags.declare("purge", .boolean, help: "also delete the data of volumes and add-ons")
    return flags
  } run: { flags, arguments in
    runCommand(flags, arguments, environment: environmentVariables()) { values in
      onLoop { loop in
        let folder = try ClusterDirectory(clusterPath(values))
        guard let plan = try ClusterPlan.read(folder) else {
          say("There is no cluster in \(folder.path), so there is nothing to reset.")
          if Files.exists(folder.resetMarker) {
            try handleKeptData(in: folder, purges: values.boolean("purge"))
          }
          return 0
        }
        let reset = HostReset(
          plan: plan, folder: folder, loop: loop, isForced: values.boolean("force"),
          purges: values.boolean("purge"))
        try await reset.run(folderNamed: clusterPath(values))
        return 0
      }
    }
  }
}

/// Lists or deletes the data that an earlier reset kept.
private func handleKeptData(in folder: ClusterDirectory, purges: Bool) throws {
  let steps = Steps()
  for directory in try folder.dataDirectories() {
    if purges { try Mounts.removeTree(directory) }
    steps.done(purges ? "data deleted" : "data kept", directory)
  }
  if purges { try Files.remove(folder.resetMarker) }
}

/// One run of `keelson reset`. Without `--force`, nothing is stopped unless the cluster can run
/// without this host.
private struct HostReset {
  let plan: ClusterPlan
  let folder: ClusterDirectory
  let loop: EventLoop
  let isForced: Bool
  let purges: Bool
  let steps = Steps()

  func run(folderNamed given: String) async throws {
    var (record, hosts): (Host?, HostList) = (nil, HostList())
    try await unlessForced {
      hosts = try await currentHosts()
      record = try planned {
        try HostRemovalPlan.record(leaving: try plan.requireMembership().host, in: hosts)
      }
    }
    if plan.membership != nil { folder.setUsed(true) }
    let stop = ClusterStop(plan: plan, folder: folder, steps: steps)
    for step in HostRemovalPlan.resetSteps(of: plan.membership?.host, record: record) {
      switch step {
      case .stopComponents: try stop.stopAllButStore()
      case .remove(let host):
        try await unlessForced {
          let store = try store()
          try await store.closing { try await store.remove(host) }
          steps.done("cluster", "removed \(host.name)")
          HostRemovalPlan.toleranceWarning(removing: host, from: hosts).map { complain($0) }
        }
      case .requestRemoval(let host):
        try await unlessForced {
          try await BootstrapClient(folder: folder, loop: loop).leave(plan)
          steps.done("cluster", "removed \(host.name)")
        }
      case .stopStore: try stop.stopStore()
      case .deleteFiles: try stop.purge(namedAs: given, keepsData: !purges)
      }
    }
    guard try !folder.dataDirectories().isEmpty else { return }
    try Files.update(folder.resetMarker, to: Bytes())
    steps.heading(
      "PVCs get their volumes back if this host rejoins its cluster under the same name.")
    say("To use a volume with another PVC: keelson help storage")
    say("To delete the data: keelson reset --purge --dir \(folder.path.shellWord)")
  }

  /// Returns the cluster's hosts, or none if the cluster has removed this host already.
  private func currentHosts() async throws -> HostList {
    guard plan.membership != nil else {
      throw CommandError(
        "this host runs a single-host cluster, so a reset would delete the cluster")
    }
    let registration = HostRegistration(plan: plan, folder: folder, loop: loop)
    if try await registration.isRemoved() { return HostList() }
    let store = try store()
    return try await store.closing {
      let records = try await store.records()
      // After a restore, the control hosts reserve this host's name until it leaves.
      guard let step = try registration.observe(records).registration else {
        return records.hostList
      }
      do {
        _ = try await registration.perform(step, records, store)
      } catch is HostRegistration.Rejected {
        return HostList()
      }
      return try await store.records().hostList
    }
  }

  /// This host's own member ends when it is removed.
  private func store() throws -> HostStore {
    let endpoints = plan.roles.isServer && !plan.otherEndpoints.isEmpty ? plan.otherEndpoints : nil
    return HostStore(try StoreAccess(plan: plan, folder: folder, loop: loop).client(endpoints))
  }

  private func unlessForced(_ body: () async throws -> Void) async throws {
    do {
      try await body()
    } catch {
      let reason =
        (error as? CommandError)?.message ?? (error as? HostList.Refusal)?.message
        ?? "the store is not responding: \(error)"
      guard isForced else {
        let risk =
          plan.roles.contains(.store)
          ? " (this deletes the store data on this host, which may be the only copy)" : ""
        throw CommandError(
          reason,
          advice: "nothing was removed; to reset this host anyway, use --force" + risk)
      }
      steps.done("cluster", "not notified of this host's removal: \(reason)")
    }
  }
}
