/// The user that a component runs as, by subcommand. Its group has the same ID.
///
/// The IDs are in a range that neither Debian nor systemd allocates. They own stored files, so the
/// cases must keep their order.
public enum ComponentUser: String, CaseIterable {
  case store
  case apiServer = "apiserver"
  case controllerManager = "controller-manager"
  case scheduler, dns, monitor, acme, rollout, pipeline
  case marathon = "marathon-server"
  case offers

  /// The last flag of an unprivileged component. Its value is the cluster directory.
  public static let flag = "--unprivileged"

  /// The group of all components. It can list `pki`, and read the certificates.
  public static let commonGroup: UInt32 = 60_900
  public static let tokenGroup: UInt32 = 60_901

  public var id: UInt32 { 60_910 + UInt32(Self.allCases.prefix { $0 != self }.count) }

  public var groups: [UInt32] {
    [Self.commonGroup] + (self == .apiServer || self == .controllerManager ? [Self.tokenGroup] : [])
  }
}
