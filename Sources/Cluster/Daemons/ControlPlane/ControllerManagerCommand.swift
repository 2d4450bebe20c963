public import CommandKit

extension Command {
  public static let controllerManager = ComponentCommand(
    name: "controller-manager", metricsAddress: "127.0.0.1:10257", isControllerManager: true
  ).command(summary: "Run the reconcilers; any number of copies, one of each acts.")
}
