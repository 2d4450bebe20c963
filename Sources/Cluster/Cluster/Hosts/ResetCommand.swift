import Base
import ClusterCore
public import CommandKit
import EventLoop
import Linux

extension Command {
  public static let reset = Command(
    "reset", summary: "Remove this host from its cluster; volumes are kept by default."
  ) {
    var flags = FlagSet.forClusterCommand("keelson reset")
    flags.declare(
      "force", letter: "f", .boolean,
      help: "reset even if the cluster is unreachable, or would stop working without this host")
    ClusterPurge.declareFlags(in: &flags, purgeHelp: "also delete the data of volumes and add-ons")
    flags.declareGracePeriodForPods()
    return flags
  } runAsync: { values, loop in
    let directory = try ClusterDirectory(clusterPath(values))
    _ = try ClusterPurge.isRequested(by: values)
    guard let plan = try ClusterPlan.read(directory) else {
      printOutput("There is no cluster in \(directory.path), so there is nothing to reset.")
      if Files.exists(directory.resetMarker) {
        try await ClusterPurge(nil, in: directory, values: values, loop: loop)
          .run(steps: StepPrinter())
      }
      if values.boolean("delete-backups"), (try? Files.list(directory.backups))?.isEmpty == false {
        throw CommandError(
          "only a cluster's own backups are deleted, and \(directory.path) has no cluster",
          advice: "delete \(directory.backups) and \(directory.backupKeyFile) yourself")
      }
      return 0
    }
    try await HostReset(plan: plan, directory: directory, loop: loop, values: values).run()
    return 0
  }
}

/// Implements `keelson reset`. Without `--force`, nothing is stopped unless the cluster can run
/// without this host.
private struct HostReset {
  let plan: ClusterPlan
  let directory: ClusterDirectory
  let loop: EventLoop
  let values: FlagValues
  let steps = StepPrinter()

  func run() async throws {
    let gracePeriod = try values.gracePeriodForPods()
    var (record, hosts): (Host?, HostList) = (nil, HostList())
    try await ignoringErrorsIfForced {
      hosts = try await currentHosts()
      record = try withCommandErrors {
        try HostRemovalPlan.recordToRemove(leaving: try plan.requireMembership().host, in: hosts)
      }
    }
    let purge = try await ClusterPurge(plan, in: directory, values: values, loop: loop)
    var keepsData = false
    if plan.membership != nil { directory.setClusterCreatedMarker(true) }
    let stop = ClusterStopper(plan: plan, directory: directory, steps: steps)
    for step in HostRemovalPlan.resetSteps(of: plan.membership?.host, record: record) {
      switch step {
      case .stopComponents:
        try await GracefulPodShutdown(plan: plan, directory: directory, loop: loop)
          .run(gracePeriod: gracePeriod, steps: steps)
        try stop.stopAllButStore()
      case .remove(let host):
        try await ignoringErrorsIfForced {
          try await withStore { try await $0.remove(host) }
          steps.printStep("cluster", "removed \(host.name)")
          HostRemovalPlan.faultToleranceWarning(removing: host, from: hosts).map { printError($0) }
        }
      case .requestRemoval(let host):
        try await ignoringErrorsIfForced {
          try await BootstrapClient(directory: directory, loop: loop).leaveCluster(plan)
          steps.printStep("cluster", "removed \(host.name)")
        }
      case .stopStore: try stop.stopStore()
      case .deleteFiles: keepsData = try purge.run(steps: steps)
      }
    }
    guard keepsData else { return }
    steps.printHeading(
      "PVCs get their volumes back if this host rejoins its cluster under the same name.")
    printOutput("To use a volume with another PVC: keelson help storage")
    printOutput("To delete the data: keelson reset --purge --dir \(directory.path.shellWord)")
  }

  /// Returns the cluster's hosts, or none if the cluster has removed this host already.
  private func currentHosts() async throws -> HostList {
    guard plan.membership != nil else {
      throw CommandError(
        "this host runs a single-host cluster, so a reset would delete the cluster")
    }
    let registration = HostRegistration(plan: plan, directory: directory, loop: loop)
    if try await registration.isRemoved() { return HostList() }
    return try await withStore { store in
      let records = try await store.records()
      // If a restore has dropped this host from the store, register it again first. The control
      // plane hosts reserve its name until it leaves the cluster.
      guard let step = try registration.makeRegistrationPlan(records).registration else {
        return records.hostList
      }
      do {
        _ = try await registration.perform(step, records, store)
      } catch is HostRegistration.HostRejectedError {
        return HostList()
      }
      return try await store.records().hostList
    }
  }

  /// Prefers the other members, because this host's member exits when it is removed.
  private func withStore<Value>(_ body: (HostStore) async throws -> Value) async throws -> Value {
    let endpoints = plan.roles.isServer && !plan.otherEndpoints.isEmpty ? plan.otherEndpoints : nil
    let access = StoreClientFactory(plan: plan, directory: directory, loop: loop)
    return try await access.withStore(endpoints, body)
  }

  private func ignoringErrorsIfForced(_ body: () async throws -> Void) async throws {
    do {
      try await body()
    } catch {
      let reason =
        (error as? CommandError)?.message ?? (error as? HostList.Rejection)?.message
        ?? "the store is not responding: \(error)"
      guard values.boolean("force") else {
        let risk =
          plan.roles.contains(.store)
          ? " (this deletes the store data on this host, which may be the only copy)" : ""
        throw CommandError(
          reason,
          advice: "nothing was removed; to reset this host anyway, use --force" + risk)
      }
      steps.printStep("cluster", "not notified of this host's removal: \(reason)")
    }
  }
}
