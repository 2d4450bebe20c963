import Linux
import NodeAgentCore

/// The GNU tar command lines for copies of volumes. An archive has one `<name>/data` directory for
/// each volume, with numeric owners, modes, links, extended attributes and holes.
enum TarProgram {
  private static let commonFlags = ["--numeric-owner", "--xattrs", "--xattrs-include=*"]

  static func findExecutable() throws(HostOperationError) -> String {
    guard let path = Process.findExecutable("tar", path: SubprocessResult.searchPath) else {
      throw HostOperationError("tar is not installed on the node: install the tar package")
    }
    return path
  }

  /// Writes the archive to standard output.
  static func createArchiveCommand(_ tar: String, volumes: [String], in directory: String)
    -> ProcessSpecification
  {
    makeCommand(
      tar,
      ["--create", "--file=-", "--format=pax", "--sparse", "--directory", directory, "--"]
        + volumes.map { $0 + "/data" })
  }

  /// Extracts the `data` directory of one volume. `archive` must be an absolute path.
  static func extractArchiveCommand(
    _ tar: String, volume: String, from archive: String, to directory: String
  ) -> ProcessSpecification {
    makeCommand(
      tar,
      [
        "--extract", "--file", archive, "--same-owner", "--same-permissions",
        "--warning=no-timestamp", "--strip-components=1", "--directory", directory, "--",
        volume + "/data",
      ])
  }

  private static func makeCommand(_ tar: String, _ arguments: [String]) -> ProcessSpecification {
    var program = ProcessSpecification(tar, commonFlags + arguments)
    // TAR_OPTIONS must not change the format.
    program.environment = []
    return program
  }
}
