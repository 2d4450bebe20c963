public import Base
public import KVStore

extension CertificateRoles {
  /// The role of the nodes' DNS servers.
  public static let dns: Bytes = "dns"
  /// The prefix of a CN that has the role `dns` instead of `node`. No node can have such a name.
  public static let dnsNamePrefix = "dns/"
}
