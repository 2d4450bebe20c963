import Base
import CommandKit
import Simulator

extension Command {
  static let simulate = Command(
    "simulate", summary: "Run deterministic fault-injection tests of Keelson itself."
  ) {
    SimulationCommand.flags(command: "keelson simulate")
  } run: { flags, arguments in
    runCommand(
      flags, arguments,
      SimulationCommand(printLine: { printOutput($0) }, printError: printError).run)
  }
}
