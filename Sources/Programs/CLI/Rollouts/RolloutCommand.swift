import Base
import CommandKit
import Daemons
import DeliveryCore
import KubeClient

extension Command {
  static let rollout = Command(
    CommandTable(
      program: "keelson rollout", summary: "Follow and steer blue-green and canary rollouts.",
      rows: [rolloutStatus, rolloutPromote, rolloutAbort, rolloutUndo, rolloutController]),
    name: "rollout")

  private static let rolloutStatus = Command(
    "status", summary: "Follow a rollout to its end; exit code 1 if it was taken back."
  ) {
    var flags = rolloutFlags("status")
    flags.declare("watch", .boolean, default: "true", help: "false shows only the present state")
    flags.declare("timeout", .duration, default: "24h", help: "how long to wait")
    return flags
  } run: { flags, arguments in
    withRollout(flags, arguments) { session, values in
      try await session.showStatus(for: values.boolean("watch") ? values.duration("timeout") : nil)
    }
  }

  private static let rolloutPromote = Command("promote", summary: "End the present pause.") {
    var flags = rolloutFlags("promote")
    flags.declare("full", .boolean, help: "skip all steps and gates that remain")
    return flags
  } run: { flags, arguments in
    withRollout(flags, arguments) {
      try await $0.send($1.boolean("full") ? .promoteFully : .promote)
    }
  }

  private static let rolloutAbort = Command(
    "abort", summary: "Take the new version back, as a failed gate does."
  ) {
    rolloutFlags("abort")
  } run: { flags, arguments in
    withRollout(flags, arguments) { session, _ in try await session.send(.abort) }
  }

  private static let rolloutUndo = Command(
    "undo", summary: "Return to the version that served before, without steps or gates."
  ) {
    rolloutFlags("undo")
  } run: { flags, arguments in
    withRollout(flags, arguments) { session, _ in try await session.send(.undo) }
  }

  private static let rolloutController = Command(
    "controller", summary: "Run the controller; keelson addon enable rollouts does that."
  ) {
    var flags = FlagSet(command: "keelson rollout controller")
    flags.declareAddOnProcess()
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
    flags.declare("namespace", letter: "n", .text, help: "a namespace (default the context's)")
    flags.declareAPIAccess()
    return flags
  }

  private static func withRollout(
    _ flags: FlagSet, _ arguments: [String],
    _ body: @escaping @Sendable (RolloutSession, FlagValues) async throws -> Int32
  ) -> Int32 {
    runCommand(flags, arguments) { values in
      onLoop { try await body(RolloutSession(values, loop: $0), values) }
    }
  }
}
