import Base
import Cluster
import ClusterCore
import CommandKit
import Linux
import StoreServer

extension Command {
  static let version = Command(
    "version", aliases: ["--version"],
    summary: "Print the version of this binary and of the running components."
  ) {
    var flags = FlagSet.forClusterCommand("keelson version")
    flags.declare("client", .boolean, help: "print only the version and commit of this binary")
    flags.declare("short", .boolean, help: "print only the name and version of this binary")
    flags.declare(
      "store-format", .boolean,
      help: "print only the highest version of the store's on-disk format that this binary supports"
    )
    return flags
  } run: { flags, arguments in
    runCommand(flags, arguments) { values in
      guard !values.boolean("store-format") else {
        printOutput("\(StoreConfiguration.newestFormat)")
        return 0
      }
      // Scripts and `keelson upgrade` parse standard output, so the details go to standard error.
      printOutput("keelson \(ProductVersion.text)")
      if values.boolean("short") { return 0 }
      if !buildCommit.isEmpty { printError("commit \(buildCommit)") }
      if values.boolean("client") { return 0 }
      if values.isGiven("dir"), !Files.exists(clusterPath(values)) {
        printError(
          "Warning: the cluster directory \(clusterPath(values)) does not exist; "
            + "check --dir and KEELSON_DIR")
      }
      printComponentVersions(in: clusterPath(values))
      return 0
    }
  }

  private static func printComponentVersions(in path: String) {
    do {
      let rows = try ComponentVersion.runningVersions(in: ClusterDirectory(path)).map {
        [$0.name, $0.version, $0.commit]
      }
      guard !rows.isEmpty else { return }
      printError(
        "\nRunning in \(path):\n"
          + TextTable.indented.text([["COMPONENT", "VERSION", "COMMIT"]] + rows).dropLast())
    } catch {
      printError(
        "Warning: cannot list the running components of the cluster in \(path): "
          + ((error as? CommandError)?.message ?? "\(error)")
      )
    }
  }
}
