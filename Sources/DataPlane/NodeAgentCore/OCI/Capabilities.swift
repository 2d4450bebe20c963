import Base

/// A set of Linux capabilities; see capabilities(7). Bit n represents capability number n.
public struct Capabilities: OptionSet, Hashable, Sendable {
  public let rawValue: UInt64

  /// The capability names, in numerical order.
  private static let allNames = """
    CHOWN DAC_OVERRIDE DAC_READ_SEARCH FOWNER FSETID KILL SETGID SETUID SETPCAP LINUX_IMMUTABLE \
    NET_BIND_SERVICE NET_BROADCAST NET_ADMIN NET_RAW IPC_LOCK IPC_OWNER SYS_MODULE SYS_RAWIO \
    SYS_CHROOT SYS_PTRACE SYS_PACCT SYS_ADMIN SYS_BOOT SYS_NICE SYS_RESOURCE SYS_TIME \
    SYS_TTY_CONFIG MKNOD LEASE AUDIT_WRITE AUDIT_CONTROL SETFCAP MAC_OVERRIDE MAC_ADMIN SYSLOG \
    WAKE_ALARM BLOCK_SUSPEND AUDIT_READ PERFMON BPF CHECKPOINT_RESTORE
    """.split(byte: " ").map { "CAP_" + $0 }

  static let all = Capabilities(rawValue: (1 << UInt64(allNames.count)) - 1)

  /// The default capabilities of a container, as in Docker and containerd.
  static let containerDefault = Capabilities(names: [
    "CHOWN", "DAC_OVERRIDE", "FOWNER", "FSETID", "KILL", "SETGID", "SETUID", "SETPCAP",
    "NET_BIND_SERVICE", "NET_RAW", "SYS_CHROOT", "MKNOD", "AUDIT_WRITE", "SETFCAP",
  ])

  public init(rawValue: UInt64) {
    self.rawValue = rawValue
  }

  /// Parses `NET_ADMIN` or `CAP_NET_ADMIN`, case-insensitively. Returns nil for an unknown name.
  init?(name: String) {
    let name = name.uppercased()
    guard let number = Self.allNames.firstIndex(of: name.hasPrefix("CAP_") ? name : "CAP_" + name)
    else { return nil }
    rawValue = 1 << UInt64(number)
  }

  /// Ignores unknown names.
  init(names: [String]) {
    self.init(names.compactMap(Capabilities.init(name:)))
  }

  /// The names in the format of the OCI runtime specification.
  var names: [String] {
    Self.allNames.indices.filter { rawValue >> UInt64($0) & 1 == 1 }.map { Self.allNames[$0] }
  }

  public func containsCapability(_ name: String) -> Bool {
    Capabilities(name: name).map(contains) ?? false
  }
}
