import Base
import CommandKit
import Docker
import DockerCore
import JSON
import Linux

extension Command {
  static let service = Command(
    CommandTable(
      program: "keelson service", summary: "Manage services with Docker Swarm-compatible commands.",
      rows: [
        serviceCreate, serviceList, serviceTasks, serviceInspect, serviceLogs, serviceScale,
        serviceUpdate, serviceRollback, serviceRemove,
      ]),
    name: "service")

  private static let serviceCreate = swarm("service create IMAGE [COMMAND...]", "Create a service.")
  { flags in
    flags.declare("name", .text, help: "service name (default: a random name)")
    flags.declare(
      "env-file", .repeated, help: "file with environment variables, one KEY=VALUE per line")
    declareSpec(in: &flags, forUpdate: false)
  } run: { call in
    let random = "service-\(Hex.digits(Machine.randomWord()).prefix(6))"
    var spec = try SwarmServiceSpec(
      name: call.values.isGiven("name") ? call.values.text("name") : random,
      image: call.operands[0], command: Array(call.operands.dropFirst()))
    for path in call.values.repeated("env-file") {
      let lines = try call.read(path).text.split(whereSeparator: \.isNewline).map(String.init)
      spec.setVariables(lines, environment: environmentVariables())
    }
    try call.report(spec.apply(call.values, environment: environmentVariables()))
    let plan = try await call.swarm.deploy(spec, as: .creation)
    printOutput(try await call.swarm.service(spec.name).id)
    try await call.converge([plan])
  }

  private static let serviceList = swarm("service ls", "List the services.", flags: SwarmFlags.list)
  { call in
    try call.list(await call.swarm.services(), truncates: true)
  }

  private static let serviceTasks = swarm(
    "service ps SERVICE...", "List the tasks of services.", flags: SwarmFlags.tasks
  ) { call in
    let services = try await call.swarm.services()
    let named = try call.operands.map { try services.find("service", $0) }
    try call.list(tasks: await call.swarm.tasks(of: named))
  }

  private static let serviceInspect = swarm(
    "service inspect SERVICE...", "Show detailed information about services.",
    flags: SwarmFlags.inspect
  ) { call in
    let services = try await call.swarm.services()
    try await call.inspect { try services.find("service", $0).inspection }
  }

  private static let serviceScale = swarm(
    "service scale SERVICE=REPLICAS...", "Set the number of replicas of services."
  ) { flags in
    SwarmFlags.wait(&flags)
  } run: { call in
    var plans: [ServicePlan] = []
    try await call.forEach(call.operands) { operand in
      guard case (let name, let count?) = operand.cut(at: "=") else {
        throw SwarmError.invalid(
          what: "scale specifier", value: operand, expected: "SERVICE=REPLICAS")
      }
      var spec = try await call.swarm.service(name).spec
      spec.replicas = .string(count)
      plans.append(try await call.swarm.deploy(spec, as: .update))
      printOutput("\(name) scaled to \(count)")
    }
    try await call.converge(plans)
  }

  private static let serviceUpdate = swarm(
    "service update SERVICE", "Change a service's settings with a rolling update."
  ) { flags in
    flags.declare("rollback", .boolean, help: "roll back to the previous service specification")
    declareSpec(in: &flags, forUpdate: true)
  } run: { call in
    if call.values.boolean("rollback") { return try await rollBack(call) }
    var spec = try await call.swarm.service(call.operands[0]).spec
    try call.report(spec.apply(call.values, environment: environmentVariables()))
    let plan = try await call.swarm.deploy(spec, as: .update)
    printOutput(call.operands[0])
    try await call.converge([plan])
  }

  private static let serviceRollback = swarm(
    "service rollback SERVICE", "Roll back the last change to a service.",
    flags: { SwarmFlags.wait(&$0) },
    run: rollBack)

  private static let serviceRemove = swarm("service rm SERVICE...", "Remove services.") { call in
    try await call.forEach(call.operands) { reference in
      try await call.swarm.remove(call.swarm.service(reference))
      printOutput(reference)
    }
  }

  private static func rollBack(_ call: SwarmCall) async throws {
    let plan = try await call.swarm.rollBack(call.operands[0])
    printOutput(call.operands[0])
    try await call.converge([plan])
  }

  private static func declareSpec(in flags: inout FlagSet, forUpdate: Bool) {
    SwarmServiceSpec.declareFlags(in: &flags, forUpdate: forUpdate)
    SwarmFlags.wait(&flags)
    SwarmFlags.registry(&flags)
  }
}
