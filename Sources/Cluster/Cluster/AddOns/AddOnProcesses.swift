import AddOnBundles
import Base
import CommandKit
import Linux

/// Configures the supervisor to run the processes of the add-ons that are enabled on this host.
struct AddOnProcesses {
  let plan: ClusterPlan
  let directory: ClusterDirectory

  static let grace = Duration.seconds(10)

  /// The process names of all add-ons. Disabled ones are included, because an interrupted `disable`
  /// may leave a process running.
  var names: [String] {
    AddOn.all.map { AddOnHostFiles(addOn: $0, plan: plan, directory: directory).processName }
  }

  /// The processes that should run, each with its name and its arguments to `keelson`.
  var desired: [(name: String, arguments: [String])] {
    AddOnHostFiles.enabledAddOns(plan, in: directory).compactMap { host, bundle in
      guard let arguments = bundle.process?.arguments else { return nil }
      return (
        host.processName, PrivilegeDropper.addingUnprivilegedFlag(to: arguments, in: directory)
      )
    }
  }

  /// Updates the add-ons' entries in the supervisor's process table, and leaves others unchanged.
  func updateProcessTable() throws {
    let files = DerivedClusterFiles(directory: directory)
    try directory.withFilesLocked {
      var table = try files.readProcessTable()
      let desiredTable = try ClusterCommandLines(plan, directory: directory, program: table.program)
        .table
      table.rows = table.rows.filter { !$0.isAddOn } + desiredTable.rows.filter(\.isAddOn)
      try files.write(table, of: plan)
    }
  }

  /// Stops the processes whose arguments have changed. The supervisor restarts them.
  func stopOutdatedProcesses() throws {
    let processes = try ClusterProcesses(directory: directory)
    for (name, arguments) in desired {
      guard let running = try ProcessCommandLine(try processes.process(name)),
        running.arguments != arguments
      else { continue }
      try processes.restart([(name, running.process)], grace: Self.grace)
    }
  }

  /// Removes the process of a deregistered add-on from the table, and stops it permanently.
  func stopProcess(_ name: String) throws {
    try updateProcessTable()
    let processes = try ClusterProcesses(directory: directory)
    _ = try processes.terminate([try processes.process(name)].compactMap(\.self), grace: Self.grace)
    try Files.removeTree(directory.pidFile(of: name))
    try CrashCount(of: name, in: directory).remove()
  }
}
