import Base
import EventLoop

extension FlagSet {
  /// Declares the flags of a command that works on a cluster's folder.
  static func ofCluster(_ command: String, operands: String = "") -> FlagSet {
    var flags = FlagSet(command: command, operands: operands, environmentPrefixes: ["KEELSON_"])
    flags.declare(
      "dir", .text, help: "the cluster's folder (default \(ClusterDirectory.defaultPath))")
    return flags
  }
}

/// Returns `--dir`, or its default.
func clusterPath(_ values: FlagValues) -> String {
  let given = values.text("dir")
  return given.isEmpty ? ClusterDirectory.defaultPath : given
}

/// Runs a command on the cluster that `--dir` names, which has to exist.
func runOnCluster(
  _ flags: FlagSet, _ arguments: [String],
  _ body:
    @escaping @Sendable (FlagValues, ClusterPlan, ClusterDirectory, EventLoop) async throws -> Int32
) -> Int32 {
  runCommand(flags, arguments, environment: environmentVariables()) { values in
    onLoop { loop in
      let folder = try ClusterDirectory(clusterPath(values))
      return try await body(values, try ClusterPlan.existing(in: folder), folder, loop)
    }
  }
}
