import Base
import CommandKit
import Daemons
import Linux
import NetworkModel
import Objects
import ReconcilerKit
import Reconcilers
import Registry
import Schemas

extension Command {
  static let why = Command(
    "why", summary: "Say what blocks an object, and what would help; works without an API server.",
    operands: .objects
  ) {
    var flags = ObjectCommand.flags("why", operands: "(KIND/NAME... | KIND NAME...)")
    flags.declare("all", .boolean, help: "also each node's verdicts or scores, with their numbers")
    flags.declare(
      "scheduler-config", .text, help: "the scheduler's --config, unless `up` has given it")
    return flags
  } run: { flags, arguments in
    ObjectCommand.run(flags, arguments) { values, access, _ in
      try await WhyRun(access: access, values: values).run()
    }
  }
}

/// Reads what an inquiry needs, and prints its answers.
private struct WhyRun {
  let access: ObjectAccess
  let values: FlagValues

  /// Returns 1 where a named object does not exist.
  func run() async throws -> Int32 {
    let named = values.operands.isEmpty ? [] : try await access.argument(values.operands).objects
    guard !named.isEmpty else {
      throw ObjectFailure("error: name an object, as in 'keelson why pod/web' or 'deploy/web'")
    }
    var code: Int32 = 0
    for wanted in named {
      let namespace = wanted.kind.isNamespaced ? values.text("namespace") : ""
      let key = ObjectKey(wanted.kind, namespace: namespace, name: wanted.name)
      guard let object = try await access.object(key)?.named(as: key.kind) else {
        complain("Error from server (NotFound): \(Rejection.notFound(key.kind, name: key.name))")
        if key.kind == .pod {
          complain("If it went within a day, see: keelson gone \(key.name) -n \(namespace)")
        }
        code = 1
        continue
      }
      let explanation = try await access.explanation(of: object, scheduling: try scheduling())
      say(explanation.sentence)
      if values.boolean("all"), !explanation.details.isEmpty {
        say("\n" + explanation.details, terminator: "")
      }
    }
    return code
  }

  private func scheduling() throws -> SchedulerConfiguration {
    do {
      let own = ClusterDirectory.defaultPath + ClusterDirectory.schedulerFileName
      let isOwn = !values.isGiven("scheduler-config") && !values.isGiven("endpoints")
      return isOwn && Files.exists(own)
        ? try SchedulerConfiguration(file: own)
        : try values.schedulerConfiguration("scheduler-config")
    } catch {
      throw ObjectFailure("error: \(error.message)")
    }
  }
}
