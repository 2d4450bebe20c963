import Base
public import CommandKit

extension Command {
  public static let fleet = Command(
    CommandTable(
      program: "keelson fleet",
      summary: "Set up, repair and upgrade hosts over SSH from an inventory file.",
      rows: [
        fleetVerb("plan", "Show how the hosts differ from the inventory file."),
        fleetVerb("apply", "Change the hosts to match the inventory file."),
      ]),
    name: "fleet")

  private static func fleetVerb(_ name: String, _ summary: String) -> Command {
    Command(name, summary: summary, operands: .files) {
      FlagSet(command: "keelson fleet \(name)", operands: "FILE")
    } run: { flags, arguments in
      runCommand(flags, arguments) { values in
        onLoop { _ in
          guard values.operands.count == 1 else {
            throw BadFlag("expected one inventory file; see 'keelson help fleet' for an example")
          }
          var fleet = try Fleet(inventory: values.operands[0])
          try fleet.run(onlyTelling: name == "plan")
          let count = "\(fleet.changeCount) change\(fleet.changeCount == 1 ? "" : "s")"
          let failed =
            fleet.failed.isEmpty ? "" : "; failed: " + fleet.failed.joined(separator: ", ")
          say(count + (name == "plan" ? " planned" : "") + failed)
          return fleet.failed.isEmpty ? 0 : 1
        }
      }
    }
  }
}
