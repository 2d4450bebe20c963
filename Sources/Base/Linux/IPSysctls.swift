public import Base

/// The IPv4 and IPv6 sysctls of the calling thread's network namespace; see the kernel's "IP
/// Sysctl".
public enum IPSysctls {
  private static let ipv6Directory = "/proc/sys/net/ipv6/conf"

  /// The IP families that the kernel supports. It may have been booted without IPv6.
  public static var families: [IPFamily] { Files.exists(ipv6Directory) ? [.v4, .v6] : [.v4] }

  /// Returns true if forwarding was disabled before.
  @discardableResult public static func enableForwarding(_ family: IPFamily) throws(Errno) -> Bool {
    let path =
      family == .v4 ? "/proc/sys/net/ipv4/ip_forward" : ipv6SysctlPath("forwarding", of: "all")
    guard try Files.read(path) == "0\n" else { return false }
    if family == .v6 { try keepAcceptingRouterAdvertisements() }
    try Files.open(path, .write).write("1")
    return true
  }

  /// Enables or disables IPv6 on a cluster link before it comes up. In both cases, a pod on the
  /// link cannot advertise itself as the host's router.
  public static func setIPv6(_ isOn: Bool, onLink link: String) throws(Errno) {
    guard isOn else {
      // The setting does not exist if the kernel has no IPv6 or the link's MTU is too small for
      // IPv6.
      guard Files.exists(ipv6SysctlPath("disable_ipv6", of: link)) else { return }
      return try setIPv6Sysctl("disable_ipv6", of: link, to: "1")
    }
    // Duplicate address detection would make the link unusable for a second.
    for name in ["accept_ra", "accept_dad", "disable_ipv6"] {
      try setIPv6Sysctl(name, of: link, to: "0")
    }
  }

  /// By default, a router ignores router advertisements. A host that gets its default route from
  /// them would lose that route when forwarding is enabled.
  private static func keepAcceptingRouterAdvertisements() throws(Errno) {
    for link in try Files.list(ipv6Directory) where !["all", "default", "lo"].contains(link) {
      do throws(Errno) {
        guard try Files.read(ipv6SysctlPath("accept_ra", of: link)) == "1\n",
          try Files.read(ipv6SysctlPath("forwarding", of: link)) == "0\n"
        else { continue }
        try setIPv6Sysctl("accept_ra", of: link, to: "2")
      } catch .notFound {
        // The link was removed in the meantime.
        continue
      }
    }
  }

  private static func setIPv6Sysctl(_ name: String, of link: String, to value: Bytes) throws(Errno)
  {
    try Files.open(ipv6SysctlPath(name, of: link), .write).write(value)
  }

  private static func ipv6SysctlPath(_ name: String, of link: String) -> String {
    "\(ipv6Directory)/\(link)/\(name)"
  }
}
