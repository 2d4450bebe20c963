import Base
import ClusterCore
import CommandKit
import Docker
import DockerCore
import JSON

extension Command {
  static let volume = Command(
    CommandTable(
      program: "keelson volume", summary: "Manage the volumes of Compose projects and stacks.",
      rows: [volumeCreate, volumeList, volumeInspect, volumeRemove]),
    name: "volume")

  private static let volumeCreate = swarmSubcommand(
    "volume create NAME", "Create a volume that projects can declare as external."
  ) { flags in
    flags.declare(
      "driver", letter: "d", .text, default: "local",
      help: "\"local\", or the name of a StorageClass")
    flags.declare("opt", letter: "o", .repeated, help: "option of the driver, as KEY=VALUE")
    flags.declare("label", .repeated, help: "label of the volume, as KEY=VALUE")
    flags.declare("node", .text, help: "node that stores the data (default: the node on this host)")
  } run: { call in
    let translation = try ProjectTranslation(
      volume: call.operands[0], driver: call.values.text("driver"),
      options: call.values.parseAssignments("opt"), labels: call.values.repeatedValues("label"))
    try await call.volumeClient.createVolume(
      named: call.operands[0], translation, on: call.values.nonEmptyText("node"))
    printOutput(call.operands[0])
  }

  private static let volumeList = swarmSubcommand("volume ls", "List the volumes.") {
    $0.declareVolumeListFlags()
  } run: { call in
    try printVolumes(await call.volumeClient.completeCatalog().dockerVolumes, call.values)
  }

  private static let volumeInspect = swarmSubcommand(
    "volume inspect NAME...", "Show detailed information about volumes.",
    flags: SwarmFlags.declareInspectFlags
  ) { call in
    let catalog = try await call.volumeClient.completeCatalog()
    try await call.printInspectOutput { name in
      guard let volume = try catalog.dockerVolume(named: name) else {
        throw CommandError("no such volume: \(name)")
      }
      return volume.inspection
    }
  }

  private static let volumeRemove = swarmSubcommand(
    "volume rm NAME...", "Delete volumes that no container uses."
  ) { flags in
    flags.declare("force", letter: "f", .boolean, help: "do not fail if a volume does not exist")
    flags.declareConfirmationFlag()
  } run: { call in
    var client = call.volumeClient
    client.confirmDestruction = { [values = call.values] in
      try values.confirmDestruction(of: $0, by: "this command")
    }
    try await call.forEachContinuingOnError(call.operands) { [client] name in
      guard try await client.removeVolume(named: name) || call.values.boolean("force")
      else { throw CommandError("no such volume: \(name)") }
      printOutput(name)
    }
  }

  static func printVolumes(_ volumes: [DockerVolume], _ values: FlagValues) throws {
    let format = values.boolean("quiet") ? "{{.Name}}" : values.text("format")
    let table = DockerTable(DockerVolume.columns, objects: volumes.map(\.row))
    for line in try table.lines(format: format) { printOutput(line) }
  }
}

extension FlagSet {
  mutating func declareVolumeListFlags() {
    SwarmFlags.declareFormatFlag(&self)
    declare("quiet", letter: "q", .boolean, help: "print only volume names")
  }
}

extension SwarmInvocation {
  fileprivate var volumeClient: ProjectClient {
    ProjectClient(swarm.client, name: VolumeCatalog.namespace) { _ in }
  }
}
