import Base
import ClusterCore
import CommandKit
import Docker
import DockerCore

extension Command {
  static let stack = Command(
    CommandTable(
      program: "keelson stack",
      summary: "Manage stacks with Docker Swarm-compatible commands.",
      rows: [stackDeploy, stackList, stackTasks, stackServices, stackRemove]),
    name: "stack")

  private static let stackDeploy = swarmSubcommand(
    "stack deploy STACK", "Create or update a stack."
  ) { flags in
    flags.declare(
      "compose-file", letter: "c", .repeated,
      help: "path of a Compose file, or - for standard input (required)")
    flags.declare(
      "prune", .boolean, help: "remove services that are not defined in the Compose file")
    flags.declare(
      "resolve-image", .text, default: "always",
      help: "when to pull an image tagged `latest` again if it is already on the node: "
        + "\"always\" or \"never\"")
    SwarmFlags.declareWaitFlags(&flags, detaches: true)
    SwarmFlags.declareRegistryFlags(&flags)
  } run: { call in
    var loader = try ProjectLoader.forCurrentProcess()
    (loader.name, loader.files) = (call.operands[0], call.values.listValue("compose-file"))
    guard !loader.files.isEmpty else {
      throw CommandError("specify a compose file with --compose-file")
    }
    let project = try Project(loader.load())
    let stack = try Stack(
      call.operands[0], project: project, contents: loader.secretAndConfigContents(of: project),
      resolvesImages: call.values.text("resolve-image") != "never")
    try call.reportFindings(loader.warnings + stack.findings)
    try await call.waitForConvergence(
      call.swarm.deploy(stack, prunes: call.values.boolean("prune")))
  }

  private static let stackList = swarmSubcommand(
    "stack ls", "List the stacks.", flags: SwarmFlags.declareFormatFlag
  ) { call in
    let listing = DockerTable(stacksOf: try await call.swarm.services())
    for line in try listing.lines(format: call.values.text("format")) { printOutput(line) }
  }

  private static let stackTasks = swarmSubcommand(
    "stack ps STACK", "List a stack's tasks.", flags: SwarmFlags.declareTaskListFlags
  ) { call in
    let tasks = try await call.swarm.tasks(of: call.stackServices())
    guard !tasks.isEmpty else { throw CommandError("nothing found in stack: \(call.operands[0])") }
    try call.printList(tasks: tasks)
  }

  private static let stackServices = swarmSubcommand(
    "stack services STACK", "List a stack's services.", flags: SwarmFlags.declareListFlags
  ) { call in
    let services = try await call.stackServices()
    guard !services.isEmpty else {
      return printError("Nothing found in stack: \(call.operands[0])")
    }
    try call.printList(services, truncates: true)
  }

  private static let stackRemove = swarmSubcommand(
    "stack rm STACK...", "Remove stacks, but not their volumes."
  ) { flags in
    SwarmFlags.declareWaitFlags(&flags, detaches: true)
  } run: { call in
    let awaited = call.values.boolean("detach") ? [] : try await call.stackServices()
    try await call.forEachContinuingOnError(call.operands) {
      try await call.swarm.remove(stack: $0)
    }
    try await call.swarm.awaitTermination(of: awaited, within: call.values.duration("timeout"))
  }
}

extension SwarmInvocation {
  fileprivate func stackServices() async throws -> [SwarmService] {
    try await swarm.services().filter { $0.spec.stack.map(operands.contains) ?? false }
  }
}
