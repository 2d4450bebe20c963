import Base
public import CommandKit
import EventLoop

extension Command {
  /// `keelson store up`: `keelson up` for the store's members only.
  public static let storeUp = Command(
    "up", summary: "Start only the etcd-compatible store (three members by default)."
  ) {
    var flags = FlagSet.ofCluster("keelson store up")
    ClusterOptions.declareMembers(in: &flags)
    ClusterOptions.declareQuota(in: &flags)
    flags.declare(
      "pid-file", .text,
      help: "file in which to write the PID of the cluster supervisor (the process that "
        + "starts and restarts the components), for systemd's PIDFile=")
    return flags
  } run: { flags, arguments in
    runCommand(flags, arguments, environment: environmentVariables()) { values in
      onLoop { loop in
        let folder = try ClusterDirectory(clusterPath(values))
        let steps = Steps()
        let start = ClusterStart(
          folder: folder, loop: loop, options: try .ofStore(values), steps: steps)
        let plan: ClusterPlan
        if let cluster = try ClusterPlan.read(folder), !cluster.isStoreOnly,
          !cluster.members.isEmpty, try ClusterProcesses(folder: folder).isSupervised()
        {
          plan = cluster
          try await awaitMembers(ofRunning: cluster, start)
          say("The store is already running as part of the cluster in \(folder.path):")
        } else {
          plan = try await start.run()
          steps.heading("Store ready in \(seconds(steps.elapsed)) s:")
        }
        say(try await ClusterStatus.read(plan, folder: folder, loop: loop).text, terminator: "")
        say(try storeHints(plan, folder))
        return try recordSupervisor(of: folder, values)
      }
    }
  }

  /// `keelson store down`: stops what `keelson store up` started.
  public static let storeDown = Command(
    "down", summary: "Stop a store started by 'store up'; its data is kept by default."
  ) {
    var flags = FlagSet.ofCluster("keelson store down")
    flags.declare(
      "purge", .boolean,
      help: "also delete the cluster directory, including the data and certificates")
    return flags
  } run: { flags, arguments in
    runCommand(flags, arguments, environment: environmentVariables()) { values in
      onLoop { _ in
        let folder = try ClusterDirectory(clusterPath(values))
        guard let plan = try ClusterPlan.read(folder) else {
          throw CommandError(
            "no store in \(folder.path)", advice: "create one with 'keelson store up'")
        }
        let purges = values.boolean("purge")
        guard purges ? plan.isStandaloneStore : plan.isStoreOnly else {
          throw CommandError(
            "the store in \(folder.path) is part of a cluster, so it cannot be "
              + (purges ? "deleted separately" : "stopped separately"),
            advice: purges
              ? "to delete the whole cluster, run 'keelson down --purge'"
              : plan.membership != nil
                ? "to stop everything on this host, run 'keelson down'"
                : "to stop the whole cluster, run 'keelson down'; "
                  + "to start only the store afterward, run 'keelson store up'")
        }
        let stop = ClusterStop(plan: plan, folder: folder, steps: Steps())
        try stop.run()
        if purges { try stop.purge(namedAs: clusterPath(values)) }
        return 0
      }
    }
  }
}

/// Waits for the members of a cluster that `keelson up` started, and changes nothing.
private func awaitMembers(ofRunning plan: ClusterPlan, _ start: ClusterStart) async throws {
  let options = start.options
  guard options.members ?? plan.members.count == plan.members.count,
    options.storeQuotaBytes ?? plan.storeQuotaBytes == plan.storeQuotaBytes
  else {
    let hasSameMembers = (options.members ?? plan.members.count) == plan.members.count
    let flag = hasSameMembers ? "--quota-backend-bytes" : "--members"
    let remedy = hasSameMembers ? "pass the flag to 'keelson up' instead" : "omit the flag"
    throw CommandError(
      "cannot change \(flag): the store in \(start.folder.path) is part of a running cluster",
      advice: "\(remedy), or use another --dir for a separate store")
  }
  let readiness = ClusterReadiness(plan: plan, folder: start.folder, loop: start.loop)
  for member in plan.members { try await readiness.awaitProcess(member.name) }
}

/// Returns example commands for the store in `folder`.
private func storeHints(_ plan: ClusterPlan, _ folder: ClusterDirectory) throws -> String {
  let program = try programCommand(for: folder)
  return """

    Try:
      \(program) store put greeting hello
      \(program) store get greeting
      \(program) controller-manager --only deployment &
      \(program) scheduler &
      \(program) help sidecars
      \(program) \(plan.isStoreOnly ? "store down" : "down")
    or with etcdctl (package etcd-client):
    \(etcdctlCommand("get greeting", plan, folder))
    """
}
