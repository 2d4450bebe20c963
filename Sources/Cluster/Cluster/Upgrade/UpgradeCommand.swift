import Base
public import CommandKit

extension Command {
  public static let upgrade = Command(
    CommandTable(
      program: "keelson upgrade",
      summary: "Bring this host's processes to this program, while they serve.",
      rows: [upgradePlan, upgradeApply, upgradeRollback]),
    name: "upgrade")

  private static let upgradePlan = Command(
    "plan", summary: "Show what apply would replace, in its order."
  ) {
    .ofCluster("keelson upgrade plan")
  } run: { flags, arguments in
    runOnCluster(flags, arguments) { _, plan, folder, loop in
      let upgrade = Upgrade(plan: plan, folder: folder, loop: loop)
      let changes = try upgrade.outdated()
      let rows = changes.map {
        $0.runsOtherProgram
          ? [$0.name, Program($0.running.program).build.version, "another program"]
          : [$0.name, ProductVersion.text, "other flags"]
      }
      if !rows.isEmpty { say(TextTable.kubectl.text([["PROCESS", "VERSION", "RUNS"]] + rows)) }
      try await upgrade.check(changes)
      say(
        rows.isEmpty ? upToDate : "keelson upgrade apply replaces these by \(ProductVersion.text).")
      return 0
    }
  }

  private static let upgradeApply = Command(
    "apply", summary: "Replace one process after the other; pods go on."
  ) {
    var flags = FlagSet.ofCluster("keelson upgrade apply")
    flags.declare(
      "force", .boolean, help: "also while a member is lost, or versions are too far apart")
    return flags
  } run: { flags, arguments in
    runOnCluster(flags, arguments) { values, plan, folder, loop in
      let upgrade = Upgrade(
        plan: plan, folder: folder, loop: loop, isForced: values.boolean("force"))
      let count = try await upgrade.apply()
      say(
        count == 0
          ? upToDate : "\nReplaced \(count) processes in \(seconds(upgrade.steps.elapsed)) s.")
      return 0
    }
  }

  private static let upgradeRollback = Command(
    "rollback", summary: "Go back to what ran before the last apply."
  ) {
    var flags = FlagSet.ofCluster("keelson upgrade rollback")
    flags.declare("force", .boolean, help: "also while a member is lost")
    return flags
  } run: { flags, arguments in
    runOnCluster(flags, arguments) { values, plan, folder, loop in
      let upgrade = Upgrade(
        plan: plan, folder: folder, loop: loop, isForced: values.boolean("force"))
      say(
        try await upgrade.rollBack()
          ? "\nThe supervisor stays as it is. Install the earlier version again, before the next keelson up."
          : "\nThe members stay, since the earlier version does not know their format. Keep this one "
            + "installed; after keelson down and up, all processes run it again.")
      return 0
    }
  }

  private static let upToDate = "All processes of this host run this program."
}
