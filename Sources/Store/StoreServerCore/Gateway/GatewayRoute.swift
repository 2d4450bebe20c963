public import Base
public import EtcdAPI

/// A gRPC method that the JSON gateway serves at an HTTP path.
public struct GatewayRoute: Sendable {
  public let method: MethodPath
  /// `method` as the path of a gRPC request.
  public let grpcPath: Bytes
  let request: UInt8
  let response: UInt8

  /// Returns the route of a path below `/v3/` or `/v3beta/`, or nil if there is none.
  public init?(path: Bytes) {
    guard let route = Self.routes[path] else { return nil }
    self = route
  }

  private init(_ row: GatewaySchema.MethodRow) {
    (method, request, response) = row
    grpcPath = Bytes(method.rawValue)
  }

  /// Whether the call can wait indefinitely, and so must end when its client disconnects.
  public var mayWait: Bool {
    [.watch, .lockLock, .electionCampaign, .electionObserve].contains(method)
  }

  /// Returns whether a path belongs to the gateway, even if it has no route.
  public static func isGatewayPath(_ path: Bytes) -> Bool {
    prefixes.contains(where: path.hasPrefix)
  }

  private static let prefixes: [Bytes] = ["/v3/", "/v3beta/"]

  private static let routes: [Bytes: GatewayRoute] = {
    var routes: [Bytes: GatewayRoute] = [:]
    for (path, method) in paths {
      guard let row = GatewaySchema.methodRows.first(where: { $0.method == method }) else {
        preconditionFailure("the schema has no row for \(method)")
      }
      for prefix in prefixes { routes[Bytes(joining: [prefix, Bytes(path)])] = GatewayRoute(row) }
    }
    return routes
  }()

  /// The `google.api.http` options of etcd's `.proto` files.
  static let paths: [(path: StaticString, method: MethodPath)] = [
    ("kv/range", .range), ("kv/put", .put), ("kv/deleterange", .deleteRange), ("kv/txn", .txn),
    ("kv/compaction", .compact), ("watch", .watch),

    ("lease/grant", .leaseGrant), ("lease/keepalive", .leaseKeepAlive),
    ("lease/revoke", .leaseRevoke), ("kv/lease/revoke", .leaseRevoke),
    ("lease/timetolive", .leaseTimeToLive), ("kv/lease/timetolive", .leaseTimeToLive),
    ("lease/leases", .leaseLeases), ("kv/lease/leases", .leaseLeases),

    ("cluster/member/add", .memberAdd), ("cluster/member/remove", .memberRemove),
    ("cluster/member/update", .memberUpdate), ("cluster/member/list", .memberList),
    ("cluster/member/promote", .memberPromote),

    ("maintenance/alarm", .alarm), ("maintenance/status", .status),
    ("maintenance/defragment", .defragment), ("maintenance/hash", .hash),
    ("maintenance/hashkv", .hashKV), ("maintenance/snapshot", .snapshot),
    ("maintenance/transfer-leadership", .moveLeader), ("maintenance/downgrade", .downgrade),

    ("auth/enable", .authEnable), ("auth/disable", .authDisable), ("auth/status", .authStatus),
    ("auth/authenticate", .authenticate),
    ("auth/user/add", .userAdd), ("auth/user/get", .userGet), ("auth/user/list", .userList),
    ("auth/user/delete", .userDelete), ("auth/user/changepw", .userChangePassword),
    ("auth/user/grant", .userGrantRole), ("auth/user/revoke", .userRevokeRole),
    ("auth/role/add", .roleAdd), ("auth/role/get", .roleGet), ("auth/role/list", .roleList),
    ("auth/role/delete", .roleDelete), ("auth/role/grant", .roleGrantPermission),
    ("auth/role/revoke", .roleRevokePermission),

    ("lock/lock", .lockLock), ("lock/unlock", .lockUnlock),
    ("election/campaign", .electionCampaign), ("election/proclaim", .electionProclaim),
    ("election/leader", .electionLeader), ("election/observe", .electionObserve),
    ("election/resign", .electionResign),
  ]
}
