public import Base
public import JSON

/// The data about a removed host that is needed to reject certificates without a host uid. Stored
/// format: only the CN and the age identify such a certificate.
public struct HostRevocation: Hashable, Sendable {
  public let name: String
  public let roles: HostRoles
  /// The time of the removal. A host that joins later under the same name is not affected.
  public let time: WallTime
  /// Whether the CNs that all servers share, such as `root`, are rejected too. This requires that
  /// every remaining server has certificates with its uid.
  public var includesSharedNames = false

  public init(of host: Host, at time: WallTime) {
    (name, roles, self.time) = (host.name, host.roles, time)
  }

  public init?(_ json: JSONValue?) {
    guard let name = json?["name"]?.string, let time = json?["timeMilliseconds"]?.int64, time >= 0,
      let roles = json?["roles"]?.string.flatMap({ HostRoles($0) })
    else { return nil }
    (self.name, self.roles, self.time) = (name, roles, WallTime(milliseconds: time))
    includesSharedNames = json?["includesSharedNames"]?.bool == true
  }

  public var json: JSONValue {
    [
      "name": name.json, "roles": roles.json, "timeMilliseconds": time.milliseconds.json,
      "includesSharedNames": includesSharedNames.json,
    ]
  }
}
