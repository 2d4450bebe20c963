import Base
import ClusterCore
public import CommandKit

extension Command {
  public static let upgrade = Command(
    CommandTable(
      program: "keelson upgrade",
      summary: "Upgrade this host's running components to the installed version.",
      rows: [upgradePlan, upgradeApply, upgradeRollback]),
    name: "upgrade")

  private static let upgradePlan = Command(
    "plan", summary: "List the components that 'upgrade apply' would restart, in order."
  ) {
    .forClusterCommand("keelson upgrade plan")
  } runOnCluster: { _, plan, directory, loop in
    let upgrade = HostUpgrade(plan)
    let store = StoreClientFactory(plan: plan, directory: directory, loop: loop)
    let changes = upgrade.outdatedProcesses(
      in: try await directory.run(upgrade.inspect, loop: loop))
    guard !changes.isEmpty else {
      try await directory.run(upgrade.check, loop: loop)
      printOutput(upToDate)
      await store.printOutdatedAddOns()
      return 0
    }
    let rows = changes.map { name, process in
      process.runsOtherProgram
        ? [
          name, KeelsonExecutable(path: process.program).build.version ?? "unknown",
          "another program",
        ]
        : [name, ProductVersion.text, "other flags"]
    }
    printOutput(TextTable.kubectl.text([["PROCESS", "VERSION", "RUNS"]] + rows))
    await store.printPodSecurityExemptions()
    await store.printOpenMonitor()
    try await directory.run(upgrade.check, loop: loop)
    if changes.contains(where: \.process.runsOtherProgram) { try await store.requireSafeUpgrade() }
    printOutput(
      "Run 'keelson upgrade apply' to replace these processes with version \(ProductVersion.text).")
    return 0
  }

  private static let upgradeApply = Command(
    "apply", summary: "Upgrade this host's components one at a time; pods keep running."
  ) {
    var flags = FlagSet.forClusterCommand("keelson upgrade apply")
    flags.declare(
      "force", .boolean,
      help: "upgrade even if a store member is down or another host has an unsupported version")
    flags.declare("skip-backup", .boolean, help: "do not take a backup before the upgrade")
    return flags
  } runOnCluster: { values, plan, directory, loop in
    var upgrade = HostUpgrade(plan)
    upgrade.isForced = values.boolean("force")
    upgrade.skipsBackup = values.boolean("skip-backup")
    let shell = HostShell(directory, loop: loop)
    let store = StoreClientFactory(plan: plan, directory: directory, loop: loop)
    let changes = upgrade.outdatedProcesses(in: try await shell.run(upgrade.inspect))
    if !upgrade.isForced, changes.contains(where: \.process.runsOtherProgram) {
      try await store.requireSafeUpgrade()
    }
    if !changes.isEmpty { await store.printPodSecurityExemptions() }
    try await shell.run(upgrade.apply)
    let summary =
      "\nReplaced \(changes.count) processes in \(formatSeconds(shell.steps.elapsed)) s."
    printOutput(changes.isEmpty ? upToDate : summary)
    await store.printOutdatedAddOns()
    return 0
  }

  private static let upgradeRollback = Command(
    "rollback", summary: "Roll back to the version that ran before the last upgrade."
  ) {
    var flags = FlagSet.forClusterCommand("keelson upgrade rollback")
    flags.declare("force", .boolean, help: "roll back even if a store member is down")
    return flags
  } runOnCluster: { values, plan, directory, loop in
    var upgrade = HostUpgrade(plan)
    upgrade.isForced = values.boolean("force")
    try await directory.run(upgrade.rollBack, loop: loop)
    printOutput(
      "\nThe cluster supervisor was not rolled back. "
        + "Reinstall the previous version before you run 'keelson up' again.")
    return 0
  }

  private static let upToDate = "All processes on this host are up to date."
}
