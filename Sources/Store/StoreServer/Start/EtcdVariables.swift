import Base

/// The check of `ETCD_*` environment variables that match no flag of this store.
enum EtcdVariables {
  /// Unsupported settings that restrict access.
  private static let restricting = ["ETCD_HOST_WHITELIST"]

  /// Returns a warning for each variable that is safe to ignore, and throws for any other. Messages
  /// leave out the values, which may be passwords.
  static func check(_ environment: [String: String]) throws(ConfigurationError) -> [String] {
    let flags = StoreConfiguration.flags
    let known = Set(flags.flags.flatMap { flags.environmentNames(of: $0.name) })
    var warnings: [String] = []
    for (name, value) in environment.sorted(by: { $0.key < $1.key })
    where name.hasPrefix(bytes: "ETCD_") && !known.contains(name) && !value.isEmpty {
      if restricting.contains(name), value != "*" {
        throw .unusable(name, reason: "this store does not support the setting; unset it")
      }
      warnings.append("unrecognized environment variable \(name) has no effect on this store")
    }
    return warnings
  }
}
