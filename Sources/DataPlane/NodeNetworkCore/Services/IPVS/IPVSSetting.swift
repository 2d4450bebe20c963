/// A value under `net.ipv4.vs` that Services depend on.
public struct IPVSSetting: Equatable, Sendable {
  public let name: String
  public let value: Int

  public var path: String { "/proc/sys/net/ipv4/vs/" + name }

  /// Without connection tracking, no source address can be translated behind IPVS.
  public static let tracking = IPVSSetting(name: "conntrack", value: 1)

  /// Lists the settings for a kernel, whose release is given as `uname -r` prints it.
  public static func all(forKernel release: String) -> [IPVSSetting] {
    let version = release.split { !$0.isNumber }.prefix(2).compactMap { Int($0) }
    return [
      tracking,
      // A UDP client of a deleted destination would else be met with silence.
      IPVSSetting(name: "expire_nodest_conn", value: 1),
      // Affinity would else keep sending new connections to a draining destination.
      IPVSSetting(name: "expire_quiescent_template", value: 1),
      // So would a client's reused port. Before Linux 5.9 the cure is worse: it drops the first
      // packet of every such connection, which then waits for a second.
      IPVSSetting(
        name: "conn_reuse_mode", value: version.lexicographicallyPrecedes([5, 9]) ? 0 : 1),
    ]
  }
}
