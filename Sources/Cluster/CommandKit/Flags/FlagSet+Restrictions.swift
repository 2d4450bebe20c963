import Base

extension FlagSet {
  /// Flags of kube-apiserver and the kubelet that restrict access, and that Keelson lacks.
  private static let unsupportedRestrictions = [
    "admission-control-config-file", "anonymous-auth",
    "authorization-config", "authorization-mode", "authorization-policy-file",
    "authorization-webhook-config-file", "client-crl-file", "enable-admission-plugins",
    "encryption-provider-config", "service-account-max-token-expiration",
  ]
  /// Flags of kube-apiserver and the kubelet that Keelson lacks, and that restrict access only when
  /// set to false.
  private static let unsupportedPermissions = ["allow-privileged", "enable-debugging-handlers"]
  /// Flags that restrict access to API servers and agents. Their `KEELSON_` variables have no
  /// effect when starting a cluster, because the supervisor does not pass them to its child
  /// processes.
  private static let daemonRestrictions = [
    "authentication-config", "host-processes", "oidc-required-claim", "tls-cipher-suites",
    "tls-min-version",
  ]

  /// Returns an error message if an environment variable sets an access restriction that this
  /// command would ignore.
  func ignoredRestrictionMessage(in environment: [String: String]) -> String? {
    let startsCluster = ["keelson up", "keelson init", "keelson join"].contains(command)
    guard startsCluster || ["keelson apiserver", "keelson agent"].contains(command) else {
      return nil
    }
    func variable(of names: [String], unless harmless: [String] = [""]) -> String? {
      names.filter { name in !flags.contains { $0.name == name } }
        .flatMap(environmentNames(of:)).first { !harmless.contains(environment[$0] ?? "") }
    }
    if let name = variable(of: Self.unsupportedRestrictions)
      ?? variable(of: Self.unsupportedPermissions, unless: ["", "true"])
    {
      return "\(name): '\(command)' does not support this environment variable; unset it"
    }
    guard startsCluster, let name = variable(of: Self.daemonRestrictions) else { return nil }
    return "\(name): the cluster's processes do not inherit this variable; unset it, and pass "
      + "--apiserver-flag or --agent-flag to 'keelson up' or 'keelson init'"
  }
}
