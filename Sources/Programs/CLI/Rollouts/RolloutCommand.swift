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
  } run: { flags, arguments in
    runWithRolloutSession(flags, arguments) { session, values in
      try await session.showStatus(for: values.boolean("watch") ? values.duration("timeout") : nil)
    }
  }

  private static let rolloutPromote = Command(
    "promote", summary: "Continue a rollout that is waiting at a pause step."
  ) {
    var flags = rolloutFlags("promote")
    flags.declare("full", .boolean, help: "skip all remaining steps, pauses and analysis checks")
    return flags
  } run: { flags, arguments in
    runWithRolloutSession(flags, arguments) {
      try await $0.send($1.boolean("full") ? .promoteFully : .promote)
    }
  }

  private static let rolloutAbort = Command(
    "abort", summary: "Abort a rollout and return all traffic to the stable version."
  ) {
    rolloutFlags("abort")
  } run: { flags, arguments in
    runWithRolloutSession(flags, arguments) { session, _ in try await session.send(.abort) }
  }

  private static let rolloutRetry = Command(
    "retry", summary: "Start a rolled-back version again from its first step."
  ) {
    rolloutFlags("retry")
  } run: { flags, arguments in
    runWithRolloutSession(flags, arguments) { session, _ in try await session.send(.retry) }
  }

  private static let rolloutUndo = Command(
    "undo", summary: "Roll back to the previous version without canary steps or pauses."
  ) {
    rolloutFlags("undo")
  } run: { flags, arguments in
    runWithRolloutSession(flags, arguments) { session, _ in try await session.send(.undo) }
  }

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

  private static func runWithRolloutSession(
    _ flags: FlagSet, _ arguments: [String],
    _ body: @escaping @Sendable (RolloutSession, FlagValues) async throws -> Int32
  ) -> Int32 {
    runCommand(flags, arguments) { values in
      runOnEventLoop { try await body(RolloutSession(values, loop: $0), values) }
    }
  }
}
