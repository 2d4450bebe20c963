import Base
public import CommandKit

extension Command {
  public static let fleet = Command(
    CommandTable(
      program: "keelson fleet",
      summary: "Set up, repair and upgrade the hosts of a file, over SSH.",
      rows: [
        fleetVerb("plan", "Name what differs from the file, and change nothing."),
        fleetVerb("apply", "Make the hosts what the file says."),
      ]),
    name: "fleet")

  private static func fleetVerb(_ name: String, _ summary: String) -> Command {
    Command(name, summary: summary, operands: .files) {
      FlagSet(command: "keelson fleet \(name)", operands: "FILE")
    } run: { flags, arguments in
      runCommand(flags, arguments) { values in
        onLoop { _ in
          guard values.operands.count == 1 else {
            throw BadFlag("expected one file of hosts: keelson help fleet shows one")
          }
          var fleet = try Fleet(inventory: values.operands[0])
          try fleet.run(onlyTelling: name == "plan")
          let count = "\(fleet.changeCount) change\(fleet.changeCount == 1 ? "" : "s")"
          let failed =
            fleet.failed.isEmpty ? "" : "; failed: " + fleet.failed.joined(separator: ", ")
          say(count + (name == "plan" ? " to make" : "") + failed)
          return fleet.failed.isEmpty ? 0 : 1
        }
      }
    }
  }
}
