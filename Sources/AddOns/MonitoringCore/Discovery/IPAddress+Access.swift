import Base

extension IPAddress {
  /// The ranges in which clouds serve a host's credentials. The first is the IPv4 link-local range.
  private static let metadataRanges = ["169.254.0.0/16", "100.100.100.200/32", "fd00:ec2::/32"]
    .compactMap { IPRange($0) }

  /// Whether objects in all namespaces may make the monitor connect to this address. Loopback and
  /// link-local addresses are excluded, because servers there trust any caller on the control plane
  /// host.
  var isOpenToAllNamespaces: Bool {
    isUnicast && !Self.metadataRanges.contains { $0.contains(self) }
  }
}
