public import Base
public import Linux
public import NodeAgentCore

/// Identifies the current boot of this host.
public enum HostBootIdentity {
  public static func bootID() throws(Errno) -> String { try Machine.bootID() }
}

extension ProcessIdentity {
  public static func current() throws(Errno) -> ProcessIdentity? {
    guard let status = try ProcessStatus.read(pid: Machine.processID) else { return nil }
    return ProcessIdentity(
      pid: status.pid, startTicks: status.startTicks, boot: try HostBootIdentity.bootID())
  }

  /// Whether this exact process is running and is not a zombie. `boot` is the current boot ID.
  public func isAlive(boot: String) throws(Errno) -> Bool {
    guard boot == self.boot, let status = try ProcessStatus.read(pid: pid) else { return false }
    return status.startTicks == startTicks && !status.isZombie
  }

  /// The PID, start time and boot ID as one line, for PID files.
  public var line: Bytes { Bytes("\(pid) \(startTicks) \(boot)\n") }

  public init?(line: Bytes) {
    let fields = line.text.split(whereSeparator: { $0 == " " || $0 == "\n" })
    guard fields.count == 3, let pid = Int32(fields[0]), pid > 1, let ticks = UInt64(fields[1])
    else { return nil }
    self.init(pid: pid, startTicks: ticks, boot: String(fields[2]))
  }

  /// Returns nil if the file is missing or corrupt.
  public static func readPIDFile(_ path: String) -> ProcessIdentity? {
    // The file is missing before the first start and after a clean stop.
    try? ProcessIdentity(line: Files.read(path))
  }
}
