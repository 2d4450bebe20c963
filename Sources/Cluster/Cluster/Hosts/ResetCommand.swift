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
    var removal = HostRemoval(plan)
    removal.isForced = values.boolean("force")
    let shell = HostShell(directory, loop: loop)
    shell.values = values
    try await shell.run(
      removal.reset(
        stoppingPods: try HostStop(plan).pods(values), acceptsDataLoss: values.boolean("yes")))
    guard Files.exists(directory.resetMarker) else { return 0 }
    printOutput(
      "\nPVCs get their volumes back if this host rejoins its cluster under the same name.")
    printOutput("To use a volume with another PVC: keelson help storage")
    printOutput("To delete the data: keelson reset --purge --dir \(directory.path.shellWord)")
    return 0
  }
}
