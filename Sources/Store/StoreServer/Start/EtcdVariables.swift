import Base

/// The check of `ETCD_*` environment variables that match no flag of this store.
enum EtcdVariables {
  /// Unsupported settings that restrict access.
  private static let restricting = ["ETCD_HOST_WHITELIST"]
  /// Unsupported settings that choose where data goes, which cluster is joined, or how. Earlier
  /// releases ignored them, so a member that already has data keeps starting.
  private static let structural = [
    "ETCD_WAL_DIR", "ETCD_DISCOVERY", "ETCD_DISCOVERY_SRV", "ETCD_DISCOVERY_ENDPOINTS",
    "ETCD_DISCOVERY_TOKEN", "ETCD_PROXY", "ETCD_LISTEN_CLIENT_HTTP_URLS",
    "ETCD_PEER_CLIENT_CERT_FILE", "ETCD_PEER_CLIENT_KEY_FILE",
  ]

  /// Returns a warning for each variable that is safe to ignore, and throws for any other. Messages
  /// leave out the values, which may be passwords.
  static func check(
    _ environment: [String: String], isNewMember: Bool
  ) throws(ConfigurationError) -> [String] {
    let flags = StoreConfiguration.flags
    let known = Set(flags.flags.flatMap { flags.environmentNames(of: $0.name) })
    var warnings: [String] = []
    for (name, value) in environment.sorted(by: { $0.key < $1.key })
    where name.hasPrefix(bytes: "ETCD_") && !known.contains(name) && !value.isEmpty {
      let isRestriction = restricting.contains(name) && value != "*"
      if isRestriction || (isNewMember && structural.contains(name) && value != "off") {
        throw .unusable(name, reason: "this store does not support the setting; unset it")
      }
      warnings.append("unrecognized environment variable \(name) has no effect on this store")
    }
    return warnings
  }
}
