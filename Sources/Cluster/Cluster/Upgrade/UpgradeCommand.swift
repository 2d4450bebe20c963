import Base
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
    let upgrade = HostUpgrade(plan: plan, directory: directory, loop: loop)
    let changes = try upgrade.outdatedProcesses()
    let rows = changes.map {
      $0.runsOtherProgram
        ? [
          $0.name, KeelsonExecutable($0.commandLine.program).build.version ?? "unknown",
          "another program",
        ]
        : [$0.name, ProductVersion.text, "other flags"]
    }
    if !rows.isEmpty {
      printOutput(TextTable.kubectl.text([["PROCESS", "VERSION", "RUNS"]] + rows))
    }
    if !rows.isEmpty {
      await upgrade.store.printPodSecurityExemptions()
      await upgrade.printOpenMonitor()
    }
    try await upgrade.requireUpgradable(changes)
    try await upgrade.requireEffectiveIngressRestrictions()
    try await upgrade.requireRestorableBackups()
    printOutput(
      rows.isEmpty
        ? upToDate
        : "Run 'keelson upgrade apply' to replace these processes with version "
          + "\(ProductVersion.text).")
    if rows.isEmpty { await upgrade.printOutdatedAddOns() }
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
    let upgrade = HostUpgrade(
      plan: plan, directory: directory, loop: loop, isForced: values.boolean("force"),
      skipsBackup: values.boolean("skip-backup"))
    try await upgrade.requireEffectiveIngressRestrictions()
    try await upgrade.requireRestorableBackups()
    if try !upgrade.outdatedProcesses().isEmpty { await upgrade.store.printPodSecurityExemptions() }
    let count = try await upgrade.apply()
    printOutput(
      count == 0
        ? upToDate : "\nReplaced \(count) processes in \(formatSeconds(upgrade.steps.elapsed)) s."
    )
    await upgrade.printOutdatedAddOns()
    return 0
  }

  private static let upgradeRollback = Command(
    "rollback", summary: "Roll back to the version that ran before the last upgrade."
  ) {
    var flags = FlagSet.forClusterCommand("keelson upgrade rollback")
    flags.declare("force", .boolean, help: "roll back even if a store member is down")
    return flags
  } runOnCluster: { values, plan, directory, loop in
    let upgrade = HostUpgrade(
      plan: plan, directory: directory, loop: loop, isForced: values.boolean("force"))
    try await upgrade.rollBack()
    printOutput(
      "\nThe cluster supervisor was not rolled back. "
        + "Reinstall the previous version before you run 'keelson up' again.")
    return 0
  }

  private static let upToDate = "All processes on this host are up to date."
}
