import Base
import CommandKit
import ControllerRuntime
import Daemons
import DeliveryCore
import KubeClient

extension Command {
  static let rollout = Command(
    CommandTable(
      program: "keelson rollout", summary: "Manage blue-green and canary rollouts.",
      rows: [
        rolloutStatus, rolloutPromote, rolloutAbort, rolloutRetry, rolloutUndo, rolloutController,
      ],
      substitutes: [
        "history": "'kubectl rollout history'", "restart": "'kubectl rollout restart'",
        "pause": "'kubectl rollout pause'", "resume": "'kubectl rollout resume'",
      ]),
    name: "rollout")

  private static let rolloutStatus = Command(
    "status", summary: "Wait for a rollout to finish; exit with 1 if it is rolled back."
  ) {
    var flags = rolloutFlags("status")
    flags.declare(
      "watch", .boolean, default: "true",
      help: "wait until the rollout finishes; --watch=false prints the current status and exits")
    flags.declare(
      "timeout", .duration, default: "24h", help: "maximum time to wait for the rollout to finish")
    return flags
  } runAsync: { values, loop in
    let limit = values.boolean("watch") ? values.duration("timeout") : nil
    return try await RolloutSession(values, loop: loop).showStatus(for: limit)
  }

  private static let rolloutPromote = Command(
    "promote", summary: "Continue a rollout that is waiting at a pause step."
  ) {
    var flags = rolloutFlags("promote")
    flags.declare("full", .boolean, help: "skip all remaining steps, pauses and analysis checks")
    return flags
  } runAsync: { values, loop in
    let request: RolloutUserAction = values.boolean("full") ? .promoteFully : .promote
    return try await RolloutSession(values, loop: loop).send(request)
  }

  private static let rolloutAbort = makeRequestSubcommand(
    "abort", .abort, "Abort a rollout and return all traffic to the stable version.")

  private static let rolloutRetry = makeRequestSubcommand(
    "retry", .retry, "Start a rolled-back version again from its first step.")

  private static let rolloutUndo = makeRequestSubcommand(
    "undo", .undo, "Roll back to the previous version without canary steps or pauses.")

  private static let rolloutController = Command(
    "controller", summary: "Run the rollout controller (started by the rollouts add-on)."
  ) {
    var flags = FlagSet(command: "keelson rollout controller")
    flags.declareAddOnProcessFlags()
    return flags
  } run: { flags, arguments in
    runCommand(flags, arguments) { values in
      runAddOnProcess("rollouts", values) { client, _, logger in
        let controller = APIController(RolloutController(), client: client, logger: logger)
        controller.start()
        return controller
      }
    }
  }

  private static func rolloutFlags(_ verb: String) -> FlagSet {
    var flags = FlagSet(command: "keelson rollout " + verb, operands: "NAME")
    flags.declare(
      "namespace", letter: "n", .text,
      help: "namespace of the rollout (default: from the kubeconfig context)")
    flags.declareAPIAccessFlags()
    return flags
  }

  /// Returns a subcommand that only sends a request to the rollout controller.
  private static func makeRequestSubcommand(
    _ verb: String, _ request: RolloutUserAction, _ summary: String
  )
    -> Command
  {
    Command(verb, summary: summary) {
      rolloutFlags(verb)
    } runAsync: { values, loop in
      try await RolloutSession(values, loop: loop).send(request)
    }
  }
}
