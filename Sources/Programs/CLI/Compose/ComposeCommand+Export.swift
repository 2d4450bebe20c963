import Base
import ClusterCore
import CommandKit
import Docker
import DockerCore
import Linux

extension Command {
  static let composeExport = composeSubcommand(
    "export", "Write the files of a container as a tar archive.", operands: "SERVICE"
  ) { flags in
    flags.declareIndexFlag()
    flags.declare("output", letter: "o", .text, help: "file to write instead of standard output")
  } run: {
    try await $0.exportFiles()
  }
}

extension ComposeInvocation {
  fileprivate func exportFiles() async throws {
    guard values.operands.count == 1 else {
      throw InvalidFlagError("specify one service, as in 'keelson compose export -o web.tar web'")
    }
    let output = values.nonEmptyText("output")
    guard output != nil || !StandardStream.output.isTerminal else {
      throw InvalidFlagError("specify --output, or redirect standard output")
    }
    let access = try await makeProjectClient()
    let containers = try await runningContainers(values.operands[0], by: access, withOneOffs: true)
    let mounts = try await RemoteCommand.output(
      of: ["cat", "/proc/self/mounts"], in: access.path(of: containers[0]), by: access.client)
    // The whole archive is read first, so that a failed transfer replaces nothing.
    let archive = try TemporaryArchive()
    try await archive.receiveFromCommand(
      ContainerExport.tarArguments(excluding: mounts), in: containers[0], by: access)
    try archive.runLocalCommand(
      output.map { ["sh", "-c", #"umask 077 && exec cat > "$1""#, "export", $0] } ?? ["cat"],
      writes: false)
  }
}
