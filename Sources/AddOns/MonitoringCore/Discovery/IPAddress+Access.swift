import Base

extension IPAddress {
  /// Clouds serve a host's credentials in these ranges. The first is IPv4's link-local one.
  private static let metadataRanges = [
    "169.254.0.0/16", "100.100.100.200/32", "fd00:ec2::/32",
  ].compactMap { IPRange($0) }

  /// Tells whether an object of any namespace may have the monitor call this address. Servers on
  /// the control host's loopback or link trust their callers for being on that host.
  var isOpenToAllNamespaces: Bool {
    isUnicast && !Self.metadataRanges.contains { $0.contains(self) }
  }
}
