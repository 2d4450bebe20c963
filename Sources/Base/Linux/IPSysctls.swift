public import Base

/// The IPv4 and IPv6 sysctls of the calling thread's network namespace; see the kernel's "IP
/// Sysctl".
public enum IPSysctls {
  private static let ipv6Directory = "/proc/sys/net/ipv6/conf"

  /// The IP families that the kernel supports. It may have been booted without IPv6.
  public static var families: [IPFamily] { Files.exists(ipv6Directory) ? [.v4, .v6] : [.v4] }

  public static func isForwarding(_ family: IPFamily) throws(Errno) -> Bool {
    try Files.read(forwardingPath(family)) != "0\n"
  }

  public static func enableForwarding(_ family: IPFamily) throws(Errno) {
    if family == .v6 { try keepAcceptingRouterAdvertisements() }
    try Files.open(forwardingPath(family), .write).write("1")
  }

  /// Disables forwarding, which the kernel applies to every link, and enables it again for `links`.
  public static func disableForwarding(_ family: IPFamily, except links: [String]) throws(Errno) {
    try Files.open(forwardingPath(family), .write).write("0")
    for link in links where Files.exists(forwardingPath(family, of: link)) {
      try Files.open(forwardingPath(family, of: link), .write).write("1")
    }
  }

  /// The names of the links that support the family.
  public static func links(_ family: IPFamily) throws(Errno) -> [String] {
    try Files.list(directory(family)).filter { $0 != "all" && $0 != "default" }
  }

  /// The links that forward packets even if `isForwarding` is false, which only IPv4 allows.
  public static func forwardingLinks(_ family: IPFamily) throws(Errno) -> [String] {
    guard family == .v4 else { return [] }
    return try links(family).filter { (try? Files.read(forwardingPath(family, of: $0))) == "1\n" }
  }

  private static func directory(_ family: IPFamily) -> String {
    family == .v4 ? "/proc/sys/net/ipv4/conf" : ipv6Directory
  }

  private static func forwardingPath(_ family: IPFamily, of link: String) -> String {
    "\(directory(family))/\(link)/forwarding"
  }

  private static func forwardingPath(_ family: IPFamily) -> String {
    family == .v4 ? "/proc/sys/net/ipv4/ip_forward" : forwardingPath(family, of: "all")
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
    for link in try links(.v6) where link != "lo" {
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
