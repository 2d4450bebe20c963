import Base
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

  private static let stackDeploy = swarm("stack deploy STACK", "Create or update a stack.") {
    flags in
    flags.declare(
      "compose-file", letter: "c", .repeated,
      help: "path of a Compose file, or - for standard input (required)")
    flags.declare(
      "prune", .boolean, help: "remove services that are not defined in the Compose file")
    flags.declare(
      "resolve-image", .text, default: "always",
      help: "when to pull an image tagged `latest` again if it is already on the node: "
        + "\"always\" or \"never\"")
    SwarmFlags.wait(&flags, detaches: true)
    SwarmFlags.registry(&flags)
  } run: { call in
    var loader = try ProjectLoader.forCurrentProcess()
    (loader.name, loader.files) = (call.operands[0], call.values.list("compose-file"))
    guard !loader.files.isEmpty else {
      throw CommandError("specify a compose file with --compose-file")
    }
    let project = try Project(loader.load())
    let stack = try Stack(
      call.operands[0], project: project, contents: loader.contents(of: project),
      resolvesImages: call.values.text("resolve-image") != "never")
    try call.report(loader.warnings + stack.findings)
    try await call.converge(call.swarm.deploy(stack, prunes: call.values.boolean("prune")))
  }

  private static let stackList = swarm("stack ls", "List the stacks.", flags: SwarmFlags.format) {
    call in
    let listing = Listing(stacksOf: try await call.swarm.services())
    for line in try listing.lines(format: call.values.text("format")) { printOutput(line) }
  }

  private static let stackTasks = swarm(
    "stack ps STACK", "List a stack's tasks.", flags: SwarmFlags.tasks
  ) { call in
    let tasks = try await call.swarm.tasks(of: call.stackServices())
    guard !tasks.isEmpty else { throw CommandError("nothing found in stack: \(call.operands[0])") }
    try call.list(tasks: tasks)
  }

  private static let stackServices = swarm(
    "stack services STACK", "List a stack's services.", flags: SwarmFlags.list
  ) { call in
    let services = try await call.stackServices()
    guard !services.isEmpty else {
      return printError("Nothing found in stack: \(call.operands[0])")
    }
    try call.list(services, truncates: true)
  }

  private static let stackRemove = swarm(
    "stack rm STACK...", "Remove stacks, but not their volumes."
  ) { flags in
    SwarmFlags.wait(&flags, detaches: true)
  } run: { call in
    let awaited = call.values.boolean("detach") ? [] : try await call.stackServices()
    try await call.forEach(call.operands) { try await call.swarm.remove(stack: $0) }
    try await call.swarm.awaitTermination(of: awaited, within: call.values.duration("timeout"))
  }
}

extension SwarmCall {
  fileprivate func stackServices() async throws -> [SwarmService] {
    try await swarm.services().filter { $0.spec.stack.map(operands.contains) ?? false }
  }
}
