import Base
import Linux

/// The executable and arguments of a running cluster process, read from /proc.
struct ProcessCommandLine {
  let process: ProcessStatus
  /// The arguments after the program's path.
  let arguments: [String]
  private let file: FileStatus

  /// Flags that are ignored in comparisons. They change with the cluster's members, but do not
  /// require a restart.
  private static let ignoredFlags = [
    "--discard-log-from", "--force-new-cluster", "--initial-cluster", "--initial-cluster-state",
    "--keepalive-time", "--keepalive-timeout",
  ]

  /// Fails if the process has exited.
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

  /// A path to the executable that works even after its file is replaced or removed.
  var program: String { "/proc/\(process.pid)/exe" }

  /// Whether the process runs that file, or one with the same contents.
  func isRunningExecutable(_ path: String) throws(Errno) -> Bool {
    let other = try Files.status(path)
    if (file.device, file.inode) == (other.device, other.inode) { return true }
    guard file.size == other.size else { return false }
    return try Files.read(program) == Files.read(path)
  }

  func hasSameServers(of row: ProcessTable.Row) -> Bool {
    Self.splitServerLists(arguments).servers
      == Self.splitServerLists(row.command.dropFirst()).servers
  }

  /// Whether the process has the desired flags, apart from the lists of server addresses.
  func hasSameFlags(of row: ProcessTable.Row) -> Bool {
    Self.splitServerLists(arguments).others == Self.splitServerLists(row.command.dropFirst()).others
  }

  private static func splitServerLists(_ arguments: some Collection<String>) -> (
    servers: [String], others: [String]
  ) {
    var parts: (servers: [String], others: [String]) = ([], [])
    for (flag, argument) in zip([""] + arguments, arguments)
    where ![flag, argument].contains(where: ignoredFlags.contains) {
      if ClusterCommandLines.serverListFlags.contains(flag) {
        parts.servers.append(argument)
      } else {
        parts.others.append(argument)
      }
    }
    return parts
  }
}
