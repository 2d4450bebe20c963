/// A sysctl under `net.netfilter` that the proxy sets to kube-proxy's default value.
public struct ConntrackSysctl: Equatable, Sendable {
  public let name: String
  public let value: Int
  /// The kernel's default for a timeout. Nil for a size, whose default depends on host memory.
  private let kernelDefault: Int?

  public var path: String { "/proc/sys/net/netfilter/" + name }

  /// Whether all network namespaces share the value. Only the initial namespace can change it.
  public var isGlobal: Bool { kernelDefault == nil }

  public static func defaultSysctls(processorCount: Int) -> [ConntrackSysctl] {
    let entries = max(32_768 * processorCount, 131_072)
    return [
      ConntrackSysctl(name: "nf_conntrack_max", value: entries, kernelDefault: nil),
      ConntrackSysctl(name: "nf_conntrack_buckets", value: entries / 4, kernelDefault: nil),
      ConntrackSysctl(
        name: "nf_conntrack_tcp_timeout_established", value: 86_400, kernelDefault: 432_000),
      // Keep half-closed connections for longer, because a response that follows the client's FIN
      // needs the connection's address translation.
      ConntrackSysctl(name: "nf_conntrack_tcp_timeout_close_wait", value: 3600, kernelDefault: 60),
    ]
  }

  /// Whether to replace the current value. A size is only raised, and a timeout that the
  /// administrator has changed is kept.
  public func shouldReplace(_ current: Int) -> Bool {
    kernelDefault.map { current == $0 } ?? (current < value)
  }
}
