import Base

/// The traffic counters of one network interface since its creation.
public struct InterfaceCounters: Equatable, Sendable {
  public let name: String
  let received: DirectionCounters
  let transmitted: DirectionCounters

  struct DirectionCounters: Equatable {
    let bytes: Int64
    let packets: Int64
    let errors: Int64
    let drops: Int64
  }

  /// Parses /proc/PID/net/dev (proc_net(5)), and omits the loopback interface.
  public static func parseInterfaces(in table: String) -> [InterfaceCounters] {
    table.split(byte: "\n").compactMap { line in
      let fields = line.split { $0 == " " || $0 == ":" }
      let numbers = fields.dropFirst().compactMap { Int64($0) }
      guard numbers.count == 16, fields[0] != "lo" else { return nil }
      func directionCounters(at column: Int) -> DirectionCounters {
        DirectionCounters(
          bytes: numbers[column], packets: numbers[column + 1], errors: numbers[column + 2],
          drops: numbers[column + 3])
      }
      return InterfaceCounters(
        name: String(fields[0]), received: directionCounters(at: 0),
        transmitted: directionCounters(at: 8))
    }
  }
}
