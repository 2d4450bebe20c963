import Base
public import Linux

/// CPU time and memory of one process.
public struct ProcessUsage: Sendable {
  public let name: String
  /// User and system time.
  public let cpu: Duration
  /// The resident set size, including shared pages.
  public let residentBytes: UInt64
  /// The proportional set size: a page that n processes share counts 1/n for each. The sum over
  /// processes is the memory in use, whereas the sum of resident sizes counts the executable and
  /// its libraries once per process.
  public let proportionalBytes: UInt64

  public init(_ name: String, _ status: ProcessStatus) throws {
    self.name = name
    cpu = status.cpuTime
    residentBytes = status.residentBytes
    // proc_pid_smaps(5): `Pss:  1234 kB`.
    let path = "/proc/\(status.pid)/smaps_rollup"
    let line = try Files.read(path).text.split(separator: "\n").first { $0.hasPrefix("Pss:") }
    guard let kilobytes = line?.split(separator: " ").dropFirst().first.flatMap({ UInt64($0) })
    else { throw BenchError.checkFailed("\(path) has no valid Pss (proportional set size) line") }
    proportionalBytes = kilobytes << 10
  }

  /// Returns a process's CPU time with nanosecond precision, instead of in ticks of 10 ms.
  public static func exactCPU(of pid: Int32) throws -> Duration {
    // The process's own schedstat file covers only its first thread.
    var total: Int64 = 0
    for thread in try Files.list("/proc/\(pid)/task") {
      let line = try Files.read("/proc/\(pid)/task/\(thread)/schedstat").text
      total += Int64(line.split(separator: " ").first ?? "") ?? 0
    }
    return .nanoseconds(total)
  }

  /// Returns a report line with the CPU time since `earlier`, if given, and the memory.
  public func line(since earlier: ProcessUsage? = nil) -> String {
    "  \(padded(name, 20)) \(decimal(seconds(cpu - (earlier?.cpu ?? .zero)))) s CPU, "
      + "\(proportionalBytes >> 20) MiB (\(residentBytes >> 20) MiB resident)"
  }
}
