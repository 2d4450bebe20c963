import Base
internal import CLinux

/// The user and the capabilities of the calling process, capabilities(7).
public enum Privileges {
  public enum Capability: UInt64, CaseIterable, Sendable {
    case changeOwner = 0
    case readAnyFile = 2
    case signalAnyProcess = 5
    case setGroup = 6
    case setUser = 7
    case setCapabilities = 8
    case bindLowPorts = 10
    case administerNetwork = 12
    case traceAnyProcess = 19
    case administerSystem = 21
  }

  /// Whether the process has every capability in `Capability`.
  public static var hasAllCapabilities: Bool {
    let lines = ((try? Files.read("/proc/self/status").text) ?? "").split(byte: "\n")
    let text = lines.compactMap { $0.removingPrefix("CapEff:\t") }.first ?? ""
    let requiredMask = mask(of: Capability.allCases)
    return (UInt64(text, radix: 16) ?? 0) & requiredMask == requiredMask
  }

  /// Sets the user and group of a single-threaded process to `id`, and sets `no_new_privs`. The
  /// process keeps the capabilities until it calls `dropCapabilities`.
  public static func switchUser(_ id: UInt32, groups: [UInt32], keeping capabilities: [Capability])
    throws(Errno)
  {
    // Safety: the call reads the given number of groups, and keeps no pointer.
    try checkErrno(unsafe clinux_become_user(id, groups, groups.count, mask(of: capabilities)))
  }

  /// Drops the capabilities that `switchUser` retained, in all threads. Does nothing if there are
  /// none.
  public static func dropCapabilities() {
    precondition(clinux_release_privileges() == 0, "a process can always drop its saved user ID")
  }

  private static func mask(of capabilities: [Capability]) -> UInt64 {
    capabilities.reduce(0) { $0 | 1 << $1.rawValue }
  }
}
