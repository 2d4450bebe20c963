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

  /// The flags that list server addresses, which change when a control plane host joins or leaves.
  private static let serverListFlags = [
    "--endpoints", "--api-servers", "--master", "--history-peers", "--target", "--allow",
  ]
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

  func hasSameServers(of row: ProcessTable.Row) -> Bool { matches(row, inServerLists: true) }

  /// Whether the process has the desired flags, apart from the lists of server addresses.
  func hasSameFlags(of row: ProcessTable.Row) -> Bool { matches(row, inServerLists: false) }

  private func matches(_ row: ProcessTable.Row, inServerLists: Bool) -> Bool {
    func compared(_ arguments: [String]) -> [String] {
      zip([""] + arguments, arguments).filter { flag, argument in
        Self.serverListFlags.contains(flag) == inServerLists
          && ![flag, argument].contains(where: Self.ignoredFlags.contains)
      }.map(\.1)
    }
    return compared(arguments) == compared(Array(row.command.dropFirst()))
  }
}
