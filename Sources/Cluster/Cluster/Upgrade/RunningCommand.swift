import Base
import Linux

/// What a process of the cluster was started with, as the kernel tells it.
struct RunningCommand {
  let process: ProcessStatus
  /// The arguments behind the program's path.
  let arguments: [String]
  private let file: FileStatus

  /// These follow the cluster's members too, and are no reason to start anything anew.
  private static let ignoredFlags = [
    "--discard-log-from", "--force-new-cluster", "--initial-cluster", "--initial-cluster-state",
    "--keepalive-time", "--keepalive-timeout",
  ]

  /// Fails where the process has ended.
  init?(_ process: ProcessStatus?) throws(Errno) {
    guard let process else { return nil }
    self.process = process
    do {
      file = try Files.status("/proc/\(process.pid)/exe")
      let commandLine = try Files.read("/proc/\(process.pid)/cmdline").text
      arguments = commandLine.split(byte: "\0", omittingEmptySubsequences: false).dropFirst()
        .dropLast().map(String.init)
    } catch {
      if error == .notFound || error == .noProcess { return nil }
      throw error
    }
  }

  /// This reads the program even after its file was replaced or removed.
  var program: String { "/proc/\(process.pid)/exe" }

  /// Tells whether it runs that file, or one with the same bytes.
  func runs(_ path: String) throws(Errno) -> Bool {
    let other = try Files.status(path)
    if (file.device, file.inode) == (other.device, other.inode) { return true }
    guard file.size == other.size else { return false }
    return try Files.read(program) == Files.read(path)
  }

  /// Tells whether a row names the same servers.
  func hasSameServers(of row: ProcessTable.Row) -> Bool {
    Self.split(arguments).servers == Self.split(row.command.dropFirst()).servers
  }

  /// Tells whether a row has the same flags otherwise.
  func hasSameFlags(of row: ProcessTable.Row) -> Bool {
    Self.split(arguments).others == Self.split(row.command.dropFirst()).others
  }

  private static func split(_ arguments: some Collection<String>) -> (
    servers: [String], others: [String]
  ) {
    var parts: (servers: [String], others: [String]) = ([], [])
    for (flag, argument) in zip([""] + arguments, arguments)
    where ![flag, argument].contains(where: ignoredFlags.contains) {
      if ClusterCommands.serverListFlags.contains(flag) {
        parts.servers.append(argument)
      } else {
        parts.others.append(argument)
      }
    }
    return parts
  }
}
