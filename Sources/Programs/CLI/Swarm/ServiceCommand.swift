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

  private static let serviceCreate = swarmSubcommand(
    "service create IMAGE [COMMAND...]", "Create a service."
  ) { flags in
    flags.declare("name", .text, help: "service name (default: a random name)")
    flags.declare(
      "env-file", .repeated, help: "file with environment variables, one KEY=VALUE per line")
    declareServiceSpecFlags(in: &flags, forUpdate: false)
  } run: { call in
    let random = "service-\(Hex.zeroPadded(Machine.randomUInt64()).prefix(6))"
    var spec = try SwarmServiceSpec(
      name: call.values.isGiven("name") ? call.values.text("name") : random,
      image: call.operands[0], command: Array(call.operands.dropFirst()))
    for path in call.values.repeatedValues("env-file") {
      let lines = try call.readFileOrStandardInput(path).text.split(whereSeparator: \.isNewline)
        .map(String.init)
      spec.setVariables(lines, environment: environmentVariables())
    }
    try call.reportFindings(spec.apply(call.values, environment: environmentVariables()))
    let plan = try await call.swarm.deploy(spec, as: .creation)
    printOutput(try await call.swarm.service(spec.name).id)
    try await call.waitForConvergence([plan])
  }

  private static let serviceList = swarmSubcommand(
    "service ls", "List the services.", flags: SwarmFlags.declareListFlags
  ) { call in
    try call.printList(await call.swarm.services(), truncates: true)
  }

  private static let serviceTasks = swarmSubcommand(
    "service ps SERVICE...", "List the tasks of services.", flags: SwarmFlags.declareTaskListFlags
  ) { call in
    let services = try await call.swarm.services()
    let named = try call.operands.map { try services.findByNameOrID("service", $0) }
    try call.printList(tasks: await call.swarm.tasks(of: named))
  }

  private static let serviceInspect = swarmSubcommand(
    "service inspect SERVICE...", "Show detailed information about services.",
    flags: SwarmFlags.declareInspectFlags
  ) { call in
    let services = try await call.swarm.services()
    try await call.printInspectOutput { try services.findByNameOrID("service", $0).inspection }
  }

  private static let serviceScale = swarmSubcommand(
    "service scale SERVICE=REPLICAS...", "Set the number of replicas of services."
  ) { flags in
    SwarmFlags.declareWaitFlags(&flags)
  } run: { call in
    var plans: [ServicePlan] = []
    try await call.forEachContinuingOnError(call.operands) { operand in
      guard case (let name, let count?) = operand.splitOnce(at: "=") else {
        throw SwarmError.invalid(
          what: "scale specifier", value: operand, expected: "SERVICE=REPLICAS")
      }
      var spec = try await call.swarm.service(name).spec
      spec.replicas = .string(count)
      plans.append(try await call.swarm.deploy(spec, as: .update))
      printOutput("\(name) scaled to \(count)")
    }
    try await call.waitForConvergence(plans)
  }

  private static let serviceUpdate = swarmSubcommand(
    "service update SERVICE", "Change a service's settings with a rolling update."
  ) { flags in
    flags.declare("rollback", .boolean, help: "roll back to the previous service specification")
    declareServiceSpecFlags(in: &flags, forUpdate: true)
  } run: { call in
    if call.values.boolean("rollback") { return try await rollBackService(call) }
    var spec = try await call.swarm.service(call.operands[0]).spec
    try call.reportFindings(spec.apply(call.values, environment: environmentVariables()))
    let plan = try await call.swarm.deploy(spec, as: .update)
    printOutput(call.operands[0])
    try await call.waitForConvergence([plan])
  }

  private static let serviceRollback = swarmSubcommand(
    "service rollback SERVICE", "Roll back the last change to a service.",
    flags: { SwarmFlags.declareWaitFlags(&$0) }, run: rollBackService)

  private static let serviceRemove = swarmSubcommand("service rm SERVICE...", "Remove services.") {
    call in
    try await call.forEachContinuingOnError(call.operands) { reference in
      try await call.swarm.remove(call.swarm.service(reference))
      printOutput(reference)
    }
  }

  private static func rollBackService(_ call: SwarmInvocation) async throws {
    let plan = try await call.swarm.rollBack(call.operands[0])
    printOutput(call.operands[0])
    try await call.waitForConvergence([plan])
  }

  private static func declareServiceSpecFlags(in flags: inout FlagSet, forUpdate: Bool) {
    SwarmServiceSpec.declareFlags(in: &flags, forUpdate: forUpdate)
    SwarmFlags.declareWaitFlags(&flags)
    SwarmFlags.declareRegistryFlags(&flags)
  }
}
