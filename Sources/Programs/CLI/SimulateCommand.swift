import Base
import CommandKit
import Simulator

extension Command {
  static let simulate = Command(
    "simulate",
    summary: "Run store, control plane and pods under seeded faults and check every step."
  ) {
    SimulationCommand.flags(command: "keelson simulate")
  } run: { flags, arguments in
    runCommand(flags, arguments, SimulationCommand(say: { say($0) }, complain: complain).run)
  }
}
