public import Base
public import Linux
public import NodeAgentCore

/// What names this host's present life.
public enum HostIdentity {
  /// The kernel's random name of this boot.
  public static func bootID() throws(Errno) -> String { try Machine.bootID() }
}

extension ProcessIdentity {
  /// The calling process.
  public static func current() throws(Errno) -> ProcessIdentity? {
    guard let status = try ProcessStatus.read(pid: Machine.processID) else { return nil }
    return ProcessIdentity(
      pid: status.pid, startTicks: status.startTicks, boot: try HostIdentity.bootID())
  }

  /// Whether this very process lives; a zombie does not. `boot` is the present one.
  public func isAlive(boot: String) throws(Errno) -> Bool {
    guard boot == self.boot, let status = try ProcessStatus.read(pid: pid) else { return false }
    return status.startTicks == startTicks && !status.isZombie
  }

  /// One line with pid, start time and boot, for files that name a process.
  public var line: Bytes { Bytes("\(pid) \(startTicks) \(boot)\n") }

  /// Nil where the text is no such line.
  public init?(line: Bytes) {
    let fields = line.text.split(whereSeparator: { $0 == " " || $0 == "\n" })
    guard fields.count == 3, let pid = Int32(fields[0]), pid > 1, let ticks = UInt64(fields[1])
    else {
      return nil
    }
    self.init(pid: pid, startTicks: ticks, boot: String(fields[2]))
  }

  /// What a file names; nil where there is none or it is torn.
  public static func read(_ path: String) -> ProcessIdentity? {
    // The file is missing before the first start and after a clean stop.
    try? ProcessIdentity(line: Files.read(path))
  }
}
