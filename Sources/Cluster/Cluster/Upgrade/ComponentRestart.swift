import Base
import ClusterCore
import CommandKit
import Linux

/// The restart of every running component for `keelson up --restart`. Pods keep running.
///
/// It follows the steps of an upgrade, because the binary may have changed too. Unlike an upgrade,
/// it continues in an unhealthy cluster, which is a common reason for a restart.
struct ComponentRestart {
  let plan: ClusterPlan
  /// The `keelson up` that requested the restart, and that holds `up.lock`.
  let starter: ClusterStarter

  func run() async throws {
    guard let currentProcess = try ProcessStatus.read(pid: Machine.processID) else {
      throw Errno.noProcess
    }
    let upgrade = HostUpgrade(
      plan: plan, directory: starter.directory, loop: starter.loop,
      earliestStartTicks: currentProcess.startTicks, steps: starter.steps)
    let lock = try await upgrade.replacement.acquireLock()
    let changes = try upgrade.outdatedProcesses()
    try await upgrade.perform([.checkVersions, .savePreviousVersion], changes)
    do {
      try await upgrade.perform(try upgrade.makeUpgradePlan(changes).replacementSteps, changes)
    } catch let error as CommandError {
      printError("Warning: cannot restart the components one at a time: \(error.message)")
      try restartTogether(changes)
    }
    try lock.unlock()
  }

  /// Stops those of the processes that are still running. The supervisor starts them again.
  private func restartTogether(_ changes: [HostUpgrade.OutdatedProcess]) throws {
    let processes = try ClusterProcesses(directory: starter.directory)
    let components = changes.filter { $0.row != nil }
    try processes.restart(components.map { ($0.name, $0.commandLine.process) }, grace: .seconds(5))
    for component in components {
      try Files.removeTree(starter.directory.predecessorPIDFile(of: component.name))
    }
    starter.steps.printStep("processes", "restarted the remaining components together")
  }
}
