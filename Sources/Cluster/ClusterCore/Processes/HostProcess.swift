/// A running process of this host.
public struct HostProcess: Hashable, Sendable {
  public let pid: Int32
  /// The start time in clock ticks after boot, which distinguishes processes with the same PID.
  public let startTicks: UInt64
  public var ageSeconds: Int64 = 0
  public var residentBytes: UInt64 = 0
  /// Empty unless the process was inspected.
  public var arguments: [String] = []
  /// Whether an inspected process runs another executable than its row of the process table names.
  public var runsOtherProgram = false

  /// Flags that are ignored in comparisons. They change with the cluster's members, but do not
  /// require a restart.
  private static let ignoredFlags = [
    "--discard-log-from", "--force-new-cluster", "--initial-cluster", "--initial-cluster-state",
    "--keepalive-time", "--keepalive-timeout",
  ]

  public init(pid: Int32, startTicks: UInt64) {
    self.pid = pid
    self.startTicks = startTicks
  }

  /// A path to the executable that works even after its file is replaced or removed.
  public var program: String { "/proc/\(pid)/exe" }

  func isSame(as other: HostProcess?) -> Bool {
    pid == other?.pid && startTicks == other?.startTicks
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
