public import CommandKit

extension Command {
  public static let scheduler = ComponentCommand(
    name: "scheduler", metricsAddress: "127.0.0.1:10259", isControllerManager: false
  ).command(summary: "Put pods on nodes; any number of copies, one acts.")
}
