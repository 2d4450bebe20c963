public import Base

/// The data about a removed host that is needed to reject certificates without a host uid. Stored
/// format: only the CN and the age identify such a certificate.
public struct HostRevocation: Hashable, JSONRecord {
  public private(set) var name: String
  public private(set) var roles: HostRoles
  /// The time of the removal. A host that joins later under the same name is not affected.
  public private(set) var time: WallTime
  /// Whether the CNs that all servers share, such as `root`, are rejected too. This requires that
  /// every remaining server has certificates with its uid.
  public var includesSharedNames = false

  public init(of host: Host, at time: WallTime) {
    (name, roles, self.time) = (host.name, host.roles, time)
  }

  private var milliseconds: Int64 {
    get { time.milliseconds }
    set { time = WallTime(milliseconds: newValue) }
  }

  public static let jsonDefaults = HostRevocation(of: .jsonDefaults, at: WallTime(milliseconds: 0))
  public static let jsonMembers: Members = [
    .required("name", \.name), .required("roles", \.roles),
    .required("timeMilliseconds", \.milliseconds) { $0 >= 0 ? $0 : nil },
    .optional("includesSharedNames", \.includesSharedNames),
  ]
}
