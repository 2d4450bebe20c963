public import ClusterCore
import CommandKit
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
    let names = [ProcessTable.supervisorName] + (try ProcessTable(in: directory).rows.map(\.name))
    return try processes.running(names).map { name, process in
      let build = KeelsonExecutable(HostProcess(process).program).build
      return ComponentVersion(
        name: name, version: build.version ?? "unknown", commit: build.commit ?? "unknown")
    }
  }
}
