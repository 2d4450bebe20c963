import JSON

/// The properties of a framework that outlive its connection and the add-on's process.
struct FrameworkInfo: Equatable {
  let name: String
  /// The cluster user that subscribed. No other user may act for the framework.
  let user: String
  /// The framework's Mesos role. It is included in offers, but does not affect allocation.
  var role = "*"
  /// The framework is torn down when it has been disconnected for this long.
  var failoverSeconds: Int64 = 0
}

extension FrameworkInfo {
  init(_ info: MessageField, user: String) throws(SchedulerCallError) {
    let roles = try info["roles"].readRepeated() + [info["role"]]
    self.init(
      name: try info["name"].readName(), user: user,
      role: try roles.first(where: \.isSet)?.readName() ?? "*",
      failoverSeconds: try info["failover_timeout"].readSeconds(default: 0))
  }
}
