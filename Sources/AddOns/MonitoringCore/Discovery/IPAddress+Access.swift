import Base

extension IPAddress {
  /// The ranges in which clouds serve a host's credentials. The first is the IPv4 link-local range.
  private static let metadataRanges = [
    "169.254.0.0/16", "100.100.100.200/32", "fd00:ec2::/32",
  ].compactMap { IPRange($0) }

  /// Whether an object in any namespace may make the monitor connect to this address. Servers on
  /// the control plane host's loopback or link-local addresses trust callers because they are on
  /// that host.
  var isOpenToAllNamespaces: Bool {
    isUnicast && !Self.metadataRanges.contains { $0.contains(self) }
  }
}
