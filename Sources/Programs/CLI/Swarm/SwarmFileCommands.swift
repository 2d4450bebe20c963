import Base
import CommandKit
import Docker
import DockerCore

extension Command {
  static let secret = fileVerbs(.secret)
  static let config = fileVerbs(.config)

  private static func fileVerbs(_ kind: SwarmFile.Kind) -> Command {
    let noun = kind.rawValue
    let create = swarm(
      "\(noun) create NAME FILE|-", "Create a \(noun) from a file or standard input."
    ) { flags in
      flags.declare("label", letter: "l", .repeated, help: "a label for the \(noun), as KEY=VALUE")
    } run: { call in
      let file = try SwarmFile(
        kind, name: call.operands[0], labels: call.values.repeated("label"),
        content: call.read(call.operands[1]))
      printOutput(try await call.swarm.create(file))
    }
    let list = swarm("\(noun) ls", "List the \(noun)s.", flags: SwarmFlags.list) { call in
      let columns = kind == .secret ? SwarmFile.secretColumns : SwarmFile.columns
      try call.list(await call.swarm.files(kind), columns: columns)
    }
    let inspect = swarm(
      "\(noun) inspect NAME...", "Show detailed information about \(noun)s.",
      flags: SwarmFlags.inspect
    ) { call in
      let files = try await call.swarm.files(kind)
      try await call.inspect { try files.find(noun, $0).inspection }
    }
    let remove = swarm("\(noun) rm NAME...", "Remove \(noun)s that no service uses.") { call in
      try await call.forEach(call.operands) { reference in
        try await call.swarm.remove(call.swarm.files(kind).find(noun, reference))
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
