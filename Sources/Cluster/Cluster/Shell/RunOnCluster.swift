public import Base
public import ClusterCore
import CommandKit
public import EventLoop

public typealias ClusterCommandBody =
  @Sendable (FlagValues, ClusterPlan, ClusterDirectory, EventLoop) async throws -> Int32

/// Runs a command on the existing cluster that `--dir` selects.
public func runOnCluster(
  _ flags: FlagSet, _ arguments: [String], _ body: @escaping ClusterCommandBody
) -> Int32 {
  runCommand(flags, arguments, environment: environmentVariables()) { values in
    runOnEventLoop { loop in
      let directory = try ClusterDirectory(clusterPath(values))
      return try await body(values, try ClusterPlan.readExisting(in: directory), directory, loop)
    }
  }
}

extension Command {
  /// Creates a command that runs on the existing cluster that `--dir` selects.
  init(
    _ name: String, aliases: [String] = [], summary: String, operands: Operands = .none,
    flags: @escaping @Sendable () -> FlagSet, runOnCluster body: @escaping ClusterCommandBody
  ) {
    self.init(
      name, aliases: aliases, summary: summary, operands: operands, flags: flags,
      run: { runOnCluster($0, $1, body) })
  }
}
