import Base
import Linux
import NodeAgentCore

/// Makes netfilter rules apply to the packets between pods on a CNI plugin's bridge.
///
/// Otherwise, the reply of an endpoint is not translated back to the Service address, and network
/// policies are not enforced between such pods. The sysctls require br_netfilter, and are per
/// network namespace.
final class BridgeNetfilter: Sendable {
  private let isNeeded = Guarded(false)

  private static let sysctlPaths = ["iptables", "ip6tables"].map {
    "/proc/sys/net/bridge/bridge-nf-call-\($0)"
  }

  /// Whether pods use a bridge, but the kernel does not have the sysctls.
  var isUnavailable: Bool { isNeeded.withLock { $0 } && !Self.sysctlPaths.allSatisfy(Files.exists) }

  func enableIfNeeded(_ chain: CNIChain?) throws(HostOperationError) {
    guard chain?.plugins.contains(where: { $0.type == "bridge" }) == true else { return }
    isNeeded.withLock { $0 = true }
    try enableSysctls()
  }

  func enableSysctls() throws(HostOperationError) {
    guard isNeeded.withLock({ $0 }) else { return }
    for path in Self.sysctlPaths where Files.exists(path) {
      try mapErrnoToHostFailure(to: "write \(path)") { () throws(Errno) in
        try Files.enableSysctl(path)
      }
    }
  }
}
