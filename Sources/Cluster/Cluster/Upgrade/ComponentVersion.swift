public import CommandKit
import Linux

/// The version of one running process of a cluster.
public struct ComponentVersion {
  public let name: String
  public let version: String
  public let commit: String

  /// Lists the processes on this host. It runs their executables to get the versions, so it needs
  /// no working store.
  public static func runningVersions(in directory: ClusterDirectory) throws -> [ComponentVersion] {
    guard Files.exists(directory.path) else { return [] }
    // Check the owner, because the directory determines which executables are run, and another user
    // must not control that.
    guard try Files.status(directory.path).owner == Machine.userID else {
      throw CommandError("\(directory.path) belongs to another user; run this command as that user")
    }
    guard Files.exists(directory.processesFile) else { return [] }
    let processes = try ClusterProcesses(directory: directory)
    let rows = try DerivedClusterFiles(directory: directory).readProcessTable().rows
    let named =
      try [("supervise", processes.supervisor())]
      + rows.map { ($0.name, try processes.process($0.name)) }
    return try named.compactMap { name, process in
      guard let running = try ProcessCommandLine(process) else { return nil }
      let build = KeelsonExecutable(running.program).build
      return ComponentVersion(
        name: name, version: build.version ?? "unknown", commit: build.commit ?? "unknown")
    }
  }
}
