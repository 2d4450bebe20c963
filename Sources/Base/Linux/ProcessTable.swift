internal import Base
internal import CLinux

/// One process as /proc/PID/stat shows it (proc_pid_stat(5)).
public struct ProcessStatus: Hashable, Sendable {
  public let pid: Int32
  public let parent: Int32
  public let group: Int32
  public let session: Int32
  /// The executable's name, at most 15 bytes.
  public let command: String
  /// `R` running, `S` sleeping, `D` disk, `Z` zombie, `T` stopped, `X` dead.
  public let state: Character
  /// User and system time of all its threads.
  public let cpuTime: Duration
  /// The start time in clock ticks after boot. Together with the PID, it identifies a process
  /// uniquely.
  public let startTicks: UInt64
  /// Memory in use, shared pages included.
  public let residentBytes: UInt64
  public let threadCount: Int
  /// Whether the process has called exec since it was forked.
  public let hasExecuted: Bool

  /// The kernel's PF_FORKNOEXEC: forked, and no exec since.
  private static let forkedFlag: Int64 = 0x40

  public var isZombie: Bool { state == "Z" || state == "X" }

  public static func read(pid: Int32) throws(Errno) -> ProcessStatus? {
    do {
      return parse(try Files.read("/proc/\(pid)/stat").text)
    } catch .notFound, .noProcess {
      return nil
    }
  }

  /// Returns all visible processes, sorted by PID.
  public static func all() throws(Errno) -> [ProcessStatus] {
    var processes: [ProcessStatus] = []
    for name in try Files.list("/proc") {
      guard let pid = Int32(name), let process = try read(pid: pid) else { continue }
      processes.append(process)
    }
    return processes.sorted { $0.pid < $1.pid }
  }

  /// Parses the file's only line. The command is in parentheses and may contain any byte, so it
  /// ends at the last parenthesis.
  public static func parse(_ line: String) -> ProcessStatus? {
    // Parse bytes, because splitting a `String` is slower than generating the line in the kernel.
    let bytes = line.utf8
    guard let open = bytes.firstIndex(of: UInt8(ascii: "(")),
      let close = bytes.lastIndex(of: UInt8(ascii: ")")), open < close
    else { return nil }
    let fields = bytes[close...].dropFirst().split(maxSplits: 22) { $0 <= UInt8(ascii: " ") }
      .map(Substring.init)
    // Field 3 in the manual page is the first after the command.
    func numericField(_ field: Int) -> Int64? {
      fields.count > field - 3 ? Int64(fields[field - 3]) : nil
    }
    guard let pid = Int32(line[..<open].trimmingSpaces), let state = fields.first?.first,
      let parent = numericField(4), let group = numericField(5), let session = numericField(6),
      let flags = numericField(9),
      let user = numericField(14), let system = numericField(15), let threads = numericField(20),
      fields.count > 21, let start = UInt64(fields[19]), let pages = UInt64(fields[21])
    else { return nil }
    let ticksPerSecond = Int64(clinux_clock_ticks_per_second())
    return ProcessStatus(
      pid: pid, parent: Int32(truncatingIfNeeded: parent),
      group: Int32(truncatingIfNeeded: group), session: Int32(truncatingIfNeeded: session),
      command: String(decoding: bytes[open..<close].dropFirst(), as: UTF8.self), state: state,
      cpuTime: .milliseconds((user + system) * 1000 / ticksPerSecond), startTicks: start,
      residentBytes: pages * UInt64(Machine.pageBytes), threadCount: Int(threads),
      hasExecuted: flags & forkedFlag == 0)
  }
}

extension Substring {
  fileprivate var trimmingSpaces: Substring {
    var rest = self
    while rest.last == " " { rest = rest.dropLast() }
    return rest
  }
}
