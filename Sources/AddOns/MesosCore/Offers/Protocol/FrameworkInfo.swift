import JSON

/// The properties of a framework that outlive its connection and the add-on's process.
struct FrameworkInfo: Equatable {
  let name: String
  /// The cluster user that subscribed. No other user may act for the framework.
  let user: String
  /// The role, which is repeated in offers and does not affect shares.
  var role = "*"
  /// The framework is torn down when it has been disconnected for this long.
  var failoverSeconds: Int64 = 0
}

extension FrameworkInfo {
  init(_ info: MessageField, user: String) throws(CallError) {
    let roles = try info["roles"].repeated() + [info["role"]]
    self.init(
      name: try info["name"].name(), user: user,
      role: try roles.first(where: \.isSet)?.name() ?? "*",
      failoverSeconds: try info["failover_timeout"].seconds(default: 0))
  }
}
