import Base
import ClusterCore
public import CommandKit
import EventLoop

extension Command {
  /// `keelson store up`: `keelson up` for the store's members only.
  public static let storeUp = Command(
    "up", summary: "Start only the etcd-compatible store (three members by default)."
  ) {
    var flags = FlagSet.forClusterCommand("keelson store up")
    flags.declareAsInUp("members", "quota-backend-bytes", "skip-backup", "foreground", "pid-file")
    flags.declareAsInUp("cluster-cidr", "node-cidr", "service-cidr")
    return flags
  } runAsync: { values, loop in
    let (directory, steps) = (try ClusterDirectory(clusterPath(values)), StepPrinter())
    var start = HostStart()
    start.options = try ClusterOptions(common: values)
    (start.options.isStoreOnly, start.skipsBackup) = (true, values.boolean("skip-backup"))
    let plan: ClusterPlan
    if let cluster = try ClusterPlan.read(directory), !cluster.isStoreOnly,
      !cluster.members.isEmpty, try ClusterProcesses(directory: directory).isSupervised()
    {
      plan = cluster
      try await directory.run(
        awaitMembers(ofRunning: cluster, start.options, in: directory), loop: loop)
      printOutput("The store is already running as part of the cluster in \(directory.path):")
    } else {
      plan = try await directory.run(start.steps, loop: loop, steps: steps).files.requirePlan()
      steps.printHeading("Store ready in \(formatSeconds(steps.elapsed)) s:")
    }
    printOutput(
      try await ClusterStatus.read(plan, directory: directory, loop: loop).text, terminator: "")
    printOutput(try storeCommandExamples(plan, directory))
    return try finishStart(of: directory, values)
  }

  /// `keelson store down`: stops what `keelson store up` started.
  public static let storeDown = Command(
    "down", summary: "Stop a store started by 'store up'; its data is kept by default."
  ) {
    var flags = FlagSet.forClusterCommand("keelson store down")
    ClusterPurge.declareFlags(
      in: &flags,
      purgeHelp: "also delete the store's data and certificates, and the volumes of sidecars")
    return flags
  } runAsync: { values, loop in
    let directory = try ClusterDirectory(clusterPath(values))
    guard let plan = try ClusterPlan.read(directory) else {
      throw CommandError(
        "no store in \(directory.path)", advice: "create one with 'keelson store up'")
    }
    let purges = try ClusterPurge.isRequested(by: values)
    guard purges ? plan.isStandaloneStore : plan.isStoreOnly else {
      throw CommandError(
        "the store in \(directory.path) is part of a cluster, so it cannot be "
          + (purges ? "deleted separately" : "stopped separately"),
        advice: purges
          ? "to delete the whole cluster, run 'keelson down --purge'"
          : plan.membership != nil
            ? "to stop everything on this host, run 'keelson down'"
            : "to stop the whole cluster, run 'keelson down'; "
              + "to start only the store afterward, run 'keelson store up'")
    }
    let shell = HostShell(directory, loop: loop)
    shell.values = values
    try await shell.run([
      .when(purges, .data(.confirmPurge(plan))), HostStop(plan).steps, .when(purges, .data(.purge)),
    ])
    return 0
  }
}

/// Waits for the members of a cluster that `keelson up` started, and changes nothing.
private func awaitMembers(
  ofRunning plan: ClusterPlan, _ options: ClusterOptions, in directory: ClusterDirectory
) throws -> HostStep {
  var changed = plan
  try options.apply(to: &changed)
  let hasSameMembers = (options.members ?? plan.members.count) == plan.members.count
  guard hasSameMembers, changed == plan else {
    let hasSameQuota = changed.storeQuotaBytes == plan.storeQuotaBytes
    let flag =
      !hasSameMembers ? "--members" : hasSameQuota ? "the address ranges" : "--quota-backend-bytes"
    let fix = hasSameMembers ? "pass the flag to 'keelson up' instead" : "omit the flag"
    throw CommandError(
      "cannot change \(flag): the store in \(directory.path) is part of a running cluster",
      advice: "\(fix), or use another --dir for a separate store")
  }
  return .forEach(plan.members) { HostReadiness(plan).awaitProcess($0.name) }
}

/// Returns example commands for the store in `directory`.
private func storeCommandExamples(_ plan: ClusterPlan, _ directory: ClusterDirectory) throws
  -> String
{
  let program = try keelsonCommandPrefix(for: directory)
  return """

    Try:
      \(program) store put greeting hello
      \(program) store get greeting
      \(program) controller-manager --only deployment &
      \(program) scheduler &
      \(program) help sidecars
      \(program) \(plan.isStoreOnly ? "store down" : "down")
    or with etcdctl (package etcd-client):
    \(etcdctlCommand("get greeting", plan, directory))
    """
}
