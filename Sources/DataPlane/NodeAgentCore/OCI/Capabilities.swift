import Base

/// A set of Linux capabilities, capabilities(7). Bit n stands for the capability of number n.
public struct Capabilities: OptionSet, Hashable, Sendable {
  public let rawValue: UInt64

  /// In the order of their numbers.
  private static let allNames = """
    CHOWN DAC_OVERRIDE DAC_READ_SEARCH FOWNER FSETID KILL SETGID SETUID SETPCAP LINUX_IMMUTABLE \
    NET_BIND_SERVICE NET_BROADCAST NET_ADMIN NET_RAW IPC_LOCK IPC_OWNER SYS_MODULE SYS_RAWIO \
    SYS_CHROOT SYS_PTRACE SYS_PACCT SYS_ADMIN SYS_BOOT SYS_NICE SYS_RESOURCE SYS_TIME \
    SYS_TTY_CONFIG MKNOD LEASE AUDIT_WRITE AUDIT_CONTROL SETFCAP MAC_OVERRIDE MAC_ADMIN SYSLOG \
    WAKE_ALARM BLOCK_SUSPEND AUDIT_READ PERFMON BPF CHECKPOINT_RESTORE
    """.split(byte: " ").map { "CAP_" + $0 }

  static let all = Capabilities(rawValue: (1 << UInt64(allNames.count)) - 1)

  /// A container has these unless it asks otherwise, as under Docker and containerd.
  static let containerDefault = Capabilities(names: [
    "CHOWN", "DAC_OVERRIDE", "FOWNER", "FSETID", "KILL", "SETGID", "SETUID", "SETPCAP",
    "NET_BIND_SERVICE", "NET_RAW", "SYS_CHROOT", "MKNOD", "AUDIT_WRITE", "SETFCAP",
  ])

  public init(rawValue: UInt64) {
    self.rawValue = rawValue
  }

  /// Takes `NET_ADMIN` or `CAP_NET_ADMIN`, in either case; nil for an unknown name.
  init?(name: String) {
    let name = name.uppercased()
    guard let number = Self.allNames.firstIndex(of: name.hasPrefix("CAP_") ? name : "CAP_" + name)
    else { return nil }
    rawValue = 1 << UInt64(number)
  }

  /// Leaves unknown names out.
  init(names: [String]) {
    self.init(names.compactMap(Capabilities.init(name:)))
  }

  /// The names as the OCI runtime specification spells them.
  var names: [String] {
    Self.allNames.indices.filter { rawValue >> UInt64($0) & 1 == 1 }.map { Self.allNames[$0] }
  }

  public func has(_ name: String) -> Bool { Capabilities(name: name).map(contains) ?? false }
}
