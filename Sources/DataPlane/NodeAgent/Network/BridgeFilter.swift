import Base
import Linux
import NodeAgentCore

/// Sees to it that the host's rules are shown the packets between pods on a CNI plugin's bridge.
///
/// Else an endpoint's answer never gets its Service's address back, and no network policy holds
/// between two such pods. The switches need br_netfilter, and each namespace has its own.
final class BridgeFilter: Sendable {
  private let isNeeded = Guarded(false)

  private static let sysctlPaths = ["iptables", "ip6tables"].map {
    "/proc/sys/net/bridge/bridge-nf-call-\($0)"
  }

  /// Pods are on a bridge, and the kernel has no such switches.
  var isUnavailable: Bool { isNeeded.with { $0 } && !Self.sysctlPaths.allSatisfy(Files.exists) }

  /// Takes the chain by which a pod is connected.
  func enableIfNeeded(_ chain: CNIChain?) throws(HostFailure) {
    guard chain?.plugins.contains(where: { $0.type == "bridge" }) == true else { return }
    isNeeded.with { $0 = true }
    try repair()
  }

  func repair() throws(HostFailure) {
    guard isNeeded.with({ $0 }) else { return }
    for path in Self.sysctlPaths where Files.exists(path) {
      try trying(to: "write \(path)") { () throws(Errno) in try Files.enableSysctl(path) }
    }
  }
}
