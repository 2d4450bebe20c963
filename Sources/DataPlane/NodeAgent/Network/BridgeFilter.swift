import Base
import Linux
import Node

/// Sees to it that the host's rules are shown the packets between pods on a CNI plugin's bridge.
///
/// Else an endpoint's answer never gets its Service's address back, and no network policy holds
/// between two such pods. The switch needs the module br_netfilter, and each namespace has its own.
final class BridgeFilter: Sendable {
  private let isNeeded = Guarded(false)

  private static let switchPath = "/proc/sys/net/bridge/bridge-nf-call-iptables"

  /// Pods are on a bridge, and the kernel has no such switch.
  var isLacking: Bool { isNeeded.with { $0 } && !Files.exists(Self.switchPath) }

  /// Takes the chain by which a pod is connected.
  func note(_ chain: CNIChain?) throws(HostFailure) {
    guard chain?.plugins.contains(where: { $0.type == "bridge" }) == true else { return }
    isNeeded.with { $0 = true }
    try repair()
  }

  func repair() throws(HostFailure) {
    guard isNeeded.with({ $0 }), Files.exists(Self.switchPath) else { return }
    try trying(to: "write \(Self.switchPath)") { () throws(Errno) in
      try Files.switchOn(Self.switchPath)
    }
  }
}
