import Base
import ClusterCore
import CommandKit
import EventLoop
import Linux

/// Switches a supervised component from root to its own user and root directory.
///
/// The component switches itself, so that this works under a supervisor of any version, and in a
/// static pod.
public enum PrivilegeDropper {
  /// Switches to the unprivileged user if the arguments contain the flag. Returns the arguments
  /// without the flag, and with the paths that the component must read.
  public static func dropPrivileges(ifRequestedBy arguments: [String]) throws -> [String] {
    guard let index = arguments.dropLast().lastIndex(of: ComponentUser.flag),
      arguments.first.flatMap(ComponentUser.init) != nil
    else { return arguments }
    let rest = Array(arguments[..<index] + arguments[(index + 2)...])
    guard let files = ComponentFiles(rest, in: try ClusterDirectory(arguments[index + 1])) else {
      return rest
    }
    let logger = Logger(files.user.rawValue, minimum: .info)
    let root: PrivateRootFileSystem
    do { root = try preparePrivateRoot(files) } catch {
      // Keep running as root, so that an upgrade does not stop a cluster whose host does not
      // support the switch. `keelson doctor` reports this.
      logger.warn(warning, ["reason": error.messageWithoutAdvice])
      return rest
    }
    for path in try files.addFiles(to: root) {
      logger.warn(
        "using a copy of a file that not all users can read; restart this component after you change it",
        ["path": path])
    }
    try root.enter()
    try Privileges.switchUser(
      files.user.id, groups: files.user.groups, keeping: capabilities(of: files.user))
    return files.reloadedCopies?.substituted(in: rest) ?? rest
  }

  private static let warning = "cannot drop privileges; running as root"

  /// Describes the components that run as root although they should not, or returns nil.
  static func runningAsRootProblem(
    in cluster: ClusterDirectory, includingAddOns: Bool = true, ageSecondsMin: Int64 = 0
  ) throws -> (text: String, fix: String)? {
    let processes = try ClusterProcesses(directory: cluster)
    let privileged = try ProcessTable(in: cluster).rows.filter {
      try $0.command.dropFirst().first.flatMap(ComponentUser.init) != nil
        && (includingAddOns || !$0.isAddOn) && processes.userID(of: $0.name) == 0
        // A process that has just started may not have dropped its privileges yet.
        && processes.process($0.name).map { HostProcess($0).ageSeconds >= ageSecondsMin } == true
    }
    guard let first = privileged.first else { return nil }
    let fix =
      first.arguments.contains(ComponentUser.flag)
      ? "find the reason after \"\(warning)\" in \(cluster.logFile(of: first.name)), and its fix in "
        + "'keelson help least-privilege'"
      : "run 'keelson upgrade apply'"
    return ("running as root: " + privileged.map(\.name).joined(separator: ", "), fix)
  }

  private static func preparePrivateRoot(_ files: ComponentFiles) throws -> PrivateRootFileSystem {
    guard Privileges.hasAllCapabilities else {
      throw CommandError("this host has restricted root's capabilities")
    }
    guard !files.runsProvider else {
      throw CommandError("the load balancer provider is a program that may need root")
    }
    try files.grantStateOwnership()
    try ComponentFiles.grantCertificateAccess(in: files.cluster)
    try files.grantKeyOwnership()
    try files.reloadedCopies?.create()
    let staging = files.cluster.run + "/root"
    try Files.makeDirectories(staging)
    return try PrivateRootFileSystem(staging: staging)
  }

  /// Returns the capabilities that a component needs until it listens: for its port, and to take
  /// the sockets of the process that it replaces. The DNS server also enters the host's network,
  /// and sets a receive buffer above the system's limit.
  private static func capabilities(of user: ComponentUser) -> [Privileges.Capability] {
    let listening: [Privileges.Capability] = [
      .bindLowPorts, .readAnyFile, .signalAnyProcess, .traceAnyProcess,
    ]
    switch user {
    case .apiServer: return listening
    case .dns: return listening + [.administerSystem, .administerNetwork]
    default: return []
    }
  }
}
