import Base
import CommandKit
import Docker
import DockerCore
import Linux

extension Command {
  static let swarmNodeVerbs = [nodeList, nodeTasks, nodeInspect, nodeUpdate, nodeRemove]

  private static let nodeList = swarmSubcommand(
    "node ls", "List the nodes.", flags: SwarmFlags.declareListFlags
  ) {
    call in
    try call.printList(await call.swarm.nodes())
  }

  private static let nodeTasks = swarmSubcommand(
    "node ps [NODE...]", "List the Swarm tasks (service replicas) on nodes.",
    flags: SwarmFlags.declareTaskListFlags
  ) { call in
    let nodes = try await call.swarm.nodes()
    let names = try (call.operands.isEmpty ? ["self"] : call.operands).map {
      try nodes.findNode($0).name
    }
    let tasks = try await call.swarm.tasks(of: call.swarm.services())
    try call.printList(tasks: tasks.filter { names.contains($0.node) })
  }

  private static let nodeInspect = swarmSubcommand(
    "node inspect NODE...", "Show detailed information about nodes.",
    flags: SwarmFlags.declareInspectFlags
  ) { call in
    let nodes = try await call.swarm.nodes()
    try await call.printInspectOutput { try nodes.findNode($0).inspection }
  }

  private static let nodeUpdate = swarmSubcommand(
    "node update NODE", "Change a node's labels or availability."
  ) { flags in
    flags.declare(
      "availability", .text,
      help: "node availability: active (schedulable), pause (cordoned) or drain (cordoned, "
        + "and its Swarm tasks are stopped)")
    flags.declare("label-add", .repeated, help: "add a node label, as KEY=VALUE")
    flags.declare("label-rm", .repeated, help: "remove the node label with this key")
  } run: { call in
    let requested = call.values.text("availability")
    let availability = SwarmNode.Availability(rawValue: requested.lowercased())
    guard requested.isEmpty || availability != nil else {
      throw SwarmError.invalid(
        what: "availability", value: requested, expected: "active, pause or drain")
    }
    try await call.swarm.update(
      call.swarm.nodes().findNode(call.operands[0]), to: availability,
      adding: call.values.repeatedValues("label-add"),
      removing: call.values.repeatedValues("label-rm"))
    printOutput(call.operands[0])
  }

  private static let nodeRemove = swarmSubcommand("node rm NODE...", "Remove nodes that are down.")
  { flags in
    flags.declare("force", letter: "f", .boolean, help: "remove the node even if it is not down")
  } run: { call in
    try await call.forEachContinuingOnError(call.operands) { reference in
      try await call.swarm.remove(
        call.swarm.nodes().findNode(reference), isForced: call.values.boolean("force"))
      printOutput(reference)
    }
  }
}

extension [SwarmNode] {
  fileprivate func findNode(_ reference: String) throws -> SwarmNode {
    try find(reference, onHost: Machine.hostName())
  }
}
