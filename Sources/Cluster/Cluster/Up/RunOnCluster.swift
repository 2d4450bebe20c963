public import Base
public import CommandKit
public import EventLoop

/// Runs a command on the existing cluster that `--dir` selects.
public func runOnCluster(
  _ flags: FlagSet, _ arguments: [String],
  _ body:
    @escaping @Sendable (FlagValues, ClusterPlan, ClusterDirectory, EventLoop) async throws -> Int32
) -> Int32 {
  runCommand(flags, arguments, environment: environmentVariables()) { values in
    runOnEventLoop { loop in
      let directory = try ClusterDirectory(clusterPath(values))
      return try await body(values, try ClusterPlan.existing(in: directory), directory, loop)
    }
  }
}
