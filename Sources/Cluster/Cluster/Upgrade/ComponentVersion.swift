import Base
public import ClusterCore
import CommandKit
import Linux
import NodeAgent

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
    let names = [ProcessTable.supervisorName] + (try ProcessTable(in: directory).rows.map(\.name))
    return try ClusterProcesses(directory: directory).running(names).map { name, process in
      let build = KeelsonExecutable(path: HostProcess(process).program).build
      return ComponentVersion(
        name: name, version: build.version ?? "unknown", commit: build.commit ?? "unknown")
    }
  }
}

/// A `keelson` executable of any version, which is run to find out that version.
struct KeelsonExecutable {
  let path: String

  /// The version and the commit. Each is nil if the program does not report it.
  var build: (version: String?, commit: String?) {
    let result = runVersionCommand("--client")
    return (result?.output.value(after: "keelson "), result?.errors.value(after: "commit "))
  }

  /// The newest store log format that the executable can read.
  var storeFormat: UInt64? {
    UInt64(runVersionCommand("--store-format")?.output.text.filter { !$0.isNewline } ?? "")
  }

  private func runVersionCommand(_ flag: String) -> SubprocessResult? {
    try? SubprocessResult(
      ProcessSpecification(path, ["version", flag]), input: Bytes(), timeout: .seconds(30))
  }
}

extension ClusterProcesses {
  /// Throws if a process on this host is too old to run with this binary. That includes the pod
  /// supervisors, which keep their version through upgrades.
  func requireSupportedVersions(_ plan: ClusterPlan) throws {
    // Run each executable once, because a node can have hundreds of pod supervisors.
    var checked = [try Files.status("/proc/self/exe")]
    func check(_ subject: String, _ process: ProcessStatus) throws {
      // The process may have exited, or may not have executed Keelson yet.
      let program = KeelsonExecutable(path: "/proc/\(process.pid)/exe")
      guard let file = try? Files.status(program.path),
        !checked.contains(where: { ($0.device, $0.inode) == (file.device, file.inode) }),
        let version = program.build.version
      else { return }
      checked.append(file)
      if let violation = VersionSkew.liveUpgradeViolation(of: subject, version: version) {
        throw CommandError(violation)
      }
    }
    // Ignore damaged files, because `keelson up` and the node agent repair them.
    let names = (try? ProcessTable(in: directory).rows.map(\.name)) ?? []
    for (name, process) in try running(names) { try check("the running process \(name)", process) }
    if let process = try supervisor() { try check("the cluster supervisor", process) }
    for node in plan.nodes {
      for process in (try? podSupervisors(of: node)) ?? [] {
        try check("a pod supervisor on node \(node) (PID \(process.pid))", process)
      }
    }
  }
}
