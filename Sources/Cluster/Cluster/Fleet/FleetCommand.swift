import Base
import ClusterCore
public import CommandKit

extension Command {
  public static let fleet = Command(
    CommandTable(
      program: "keelson fleet",
      summary: "Set up, repair, upgrade and reboot hosts over SSH from an inventory file.",
      rows: [
        makeFleetCommand("plan", "Show how the hosts differ from the inventory file."),
        makeFleetCommand("apply", "Change the hosts to match the inventory file."), fleetReboot,
      ]), name: "fleet")

  private static let fleetReboot = Command(
    "reboot", summary: "Drain and reboot the hosts one at a time.", operands: .files
  ) {
    var flags = FlagSet(command: "keelson fleet reboot", operands: "FILE [HOST...]")
    flags.declare(
      "allow-downtime", .boolean,
      help: "also reboot a host without which the store, the API or all pods are unavailable")
    flags.declare(
      "timeout", .duration, default: "15m",
      help: "maximum time for each drain, each boot and each recovery")
    return flags
  } runAsync: { values, loop in
    guard let file = values.operands.first else {
      throw InvalidFlagError("expected an inventory file; see 'keelson help fleet' for an example")
    }
    try await FleetReboot(
      hosts: try FleetReconciler(inventory: file).hosts,
      allowsDowntime: values.boolean("allow-downtime"),
      timeout: values.duration("timeout"), loop: loop
    ).run(Array(values.operands.dropFirst()))
    return 0
  }

  private static func makeFleetCommand(_ name: String, _ summary: String) -> Command {
    Command(name, summary: summary, operands: .files) {
      FlagSet(command: "keelson fleet \(name)", operands: "FILE")
    } runAsync: { values, _ in
      guard values.operands.count == 1 else {
        throw InvalidFlagError(
          "expected one inventory file; see 'keelson help fleet' for an example")
      }
      var fleet = try FleetReconciler(inventory: values.operands[0])
      try fleet.run(isDryRun: name == "plan")
      let count = "\(fleet.changeCount) change\(fleet.changeCount == 1 ? "" : "s")"
      let failed =
        fleet.failed.isEmpty ? "" : "; failed: " + fleet.failed.joined(separator: ", ")
      printOutput(count + (name == "plan" ? " planned" : "") + failed)
      return fleet.failed.isEmpty ? 0 : 1
    }
  }
}
