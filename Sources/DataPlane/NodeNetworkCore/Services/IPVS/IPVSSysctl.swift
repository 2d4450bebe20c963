/// A sysctl under `net.ipv4.vs` that Services depend on.
public struct IPVSSysctl: Equatable, Sendable {
  public let name: String
  public let value: Int

  public var path: String { "/proc/sys/net/ipv4/vs/" + name }

  /// Source NAT after IPVS requires connection tracking.
  public static let tracking = IPVSSysctl(name: "conntrack", value: 1)

  /// Lists the settings for a kernel, whose release is given as `uname -r` prints it.
  public static func requiredSysctls(forKernel release: String) -> [IPVSSysctl] {
    let version = release.split { !$0.isNumber }.prefix(2).compactMap { Int($0) }
    return [
      tracking,
      // Otherwise, packets of a UDP client of a deleted destination would be dropped silently.
      IPVSSysctl(name: "expire_nodest_conn", value: 1),
      // Otherwise, session affinity would keep sending new connections to a draining destination.
      IPVSSysctl(name: "expire_quiescent_template", value: 1),
      // With mode 0, a reused client port can reach a draining destination. Mode 1 fixes that, but
      // before Linux 5.9 it drops the first packet of each such connection, which adds a one-second
      // delay.
      IPVSSysctl(
        name: "conn_reuse_mode", value: version.lexicographicallyPrecedes([5, 9]) ? 0 : 1),
    ]
  }
}
