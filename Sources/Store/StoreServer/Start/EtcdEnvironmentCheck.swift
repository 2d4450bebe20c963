import Base

/// The check of `ETCD_*` environment variables that match no flag of this store.
enum EtcdEnvironmentCheck {
  /// Returns a warning for each such variable. It leaves out the value, which may be a password.
  static func unknownVariableWarnings(_ environment: [String: String]) -> [String] {
    let flags = StoreConfiguration.flags
    let known = Set(flags.flags.flatMap { flags.environmentNames(of: $0.name) })
    let unknown = environment.filter { name, value in
      name.hasPrefix(bytes: "ETCD_") && !known.contains(name) && !value.isEmpty
    }
    return unknown.keys.sorted().map {
      "unrecognized environment variable \($0) has no effect on this store"
    }
  }
}
