import Base
import CommandKit
import Docker
import DockerCore

extension Command {
  static let secret = makeSecretOrConfigCommandGroup(.secret)
  static let config = makeSecretOrConfigCommandGroup(.config)

  private static func makeSecretOrConfigCommandGroup(_ kind: SwarmSecretOrConfig.Kind) -> Command {
    let noun = kind.rawValue
    let create = swarmSubcommand(
      "\(noun) create NAME FILE|-", "Create a \(noun) from a file or standard input."
    ) { flags in
      flags.declare("label", letter: "l", .repeated, help: "a label for the \(noun), as KEY=VALUE")
    } run: { call in
      let file = try SwarmSecretOrConfig(
        kind, name: call.operands[0], labels: call.values.repeatedValues("label"),
        content: call.readFileOrStandardInput(call.operands[1]))
      printOutput(try await call.swarm.create(file))
    }
    let list = swarmSubcommand(
      "\(noun) ls", "List the \(noun)s.", flags: SwarmFlags.declareListFlags
    ) { call in
      let columns =
        kind == .secret ? SwarmSecretOrConfig.secretColumns : SwarmSecretOrConfig.columns
      try call.printList(await call.swarm.secretsOrConfigs(kind), columns: columns)
    }
    let inspect = swarmSubcommand(
      "\(noun) inspect NAME...", "Show detailed information about \(noun)s.",
      flags: SwarmFlags.declareInspectFlags
    ) { call in
      let files = try await call.swarm.secretsOrConfigs(kind)
      try await call.printInspectOutput { try files.findByNameOrID(noun, $0).inspection }
    }
    let remove = swarmSubcommand("\(noun) rm NAME...", "Remove \(noun)s that no service uses.") {
      call in
      try await call.forEachContinuingOnError(call.operands) { reference in
        try await call.swarm.remove(
          call.swarm.secretsOrConfigs(kind).findByNameOrID(noun, reference))
        printOutput(reference)
      }
    }
    let table = CommandTable(
      program: "keelson \(noun)", summary: "Manage \(noun)s with Docker Swarm-compatible commands.",
      rows: [create, list, inspect, remove],
      substitutes: kind == .config
        ? ["view": "'kubectl config view'", "use-context": "'kubectl config use-context'"] : [:])
    return Command(table, name: noun)
  }
}
