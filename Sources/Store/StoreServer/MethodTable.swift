public import Base
public import EtcdAPI
public import StoreServerCore

/// What a gRPC path asks for.
public enum MethodRoute: Hashable, Sendable {
  /// The core serves it.
  case core(Method)
  /// grpc.health.v1.Health: answered from what the server knows.
  case healthCheck, healthWatch
  /// No such method here; the stream ends with this status.
  case unimplemented(EtcdStatus)
}

/// Finds the call behind a gRPC path.
public struct MethodTable: Sendable {
  /// The paths' lengths index this: few share one, and to compare is cheaper than to hash.
  private var calls: [[(path: Bytes, call: MethodRoute)]] = []
  private let services: Set<Substring>

  public init() {
    for (method, call) in Self.served {
      let path = Bytes(method.rawValue)
      while calls.count <= path.count { calls.append([]) }
      calls[path.count].append((path, call))
    }
    services = Set(
      MethodPath.allCases.compactMap { $0.rawValue.split(byte: "/").first })
  }

  public subscript(path: Bytes) -> MethodRoute {
    guard path.count < calls.count,
      let index = calls[path.count].firstIndex(where: { $0.path == path })
    else { return .unimplemented(unknownMethodStatus(path)) }
    return calls[path.count][index].call
  }

  /// Service and method, as metrics label them.
  static func names(of method: Method) -> (service: String, call: String) {
    guard let path = served.first(where: { $0.value == .core(method) })?.key.rawValue else {
      preconditionFailure("\(method) has a path")
    }
    let parts = path.split(byte: "/")
    return (String(parts[0]), String(parts[1]))
  }

  /// grpc-go's words, which clients match when they fall back to older calls.
  private func unknownMethodStatus(_ path: Bytes) -> EtcdStatus {
    let parts = path.text.split(byte: "/", omittingEmptySubsequences: false)
    guard parts.count == 3, parts[0].isEmpty else {
      return EtcdStatus(code: 12, text: "malformed method name: \"\(path.text)\"")
    }
    let text =
      services.contains(parts[1])
      ? "unknown method \(parts[2]) for service \(parts[1])" : "unknown service \(parts[1])"
    return EtcdStatus(code: 12, text: text)
  }

  private static let served: KeyValuePairs<MethodPath, MethodRoute> = [
    .range: .core(.range),
    .put: .core(.put),
    .deleteRange: .core(.deleteRange),
    .txn: .core(.transaction),
    .compact: .core(.compact),
    .watch: .core(.watch),
    .leaseGrant: .core(.leaseGrant),
    .leaseRevoke: .core(.leaseRevoke),
    .leaseKeepAlive: .core(.leaseKeepAlive),
    .leaseTimeToLive: .core(.leaseTimeToLive),
    .leaseLeases: .core(.leaseLeases),
    .memberList: .core(.memberList),
    .memberAdd: .core(.memberAdd),
    .memberRemove: .core(.memberRemove),
    .memberUpdate: .core(.memberUpdate),
    .memberPromote: .core(.memberPromote),
    .moveLeader: .core(.moveLeader),
    .snapshot: .core(.snapshot),
    .defragment: .core(.defragment),
    .alarm: .core(.alarm),
    .status: .core(.status),
    .hash: .core(.hash),
    .hashKV: .core(.hashKV),
    .rangeStream: .core(.rangeStream),
    .downgrade: .core(.downgrade),
    .authEnable: .core(.authEnable),
    .authDisable: .core(.authDisable),
    .authStatus: .core(.authStatus),
    .authenticate: .core(.authenticate),
    .userAdd: .core(.userAdd),
    .userGet: .core(.userGet),
    .userList: .core(.userList),
    .userDelete: .core(.userDelete),
    .userChangePassword: .core(.userChangePassword),
    .userGrantRole: .core(.userGrantRole),
    .userRevokeRole: .core(.userRevokeRole),
    .roleAdd: .core(.roleAdd),
    .roleGet: .core(.roleGet),
    .roleList: .core(.roleList),
    .roleDelete: .core(.roleDelete),
    .roleGrantPermission: .core(.roleGrantPermission),
    .roleRevokePermission: .core(.roleRevokePermission),
    .lockLock: .core(.lock),
    .lockUnlock: .core(.unlock),
    .electionCampaign: .core(.campaign),
    .electionProclaim: .core(.proclaim),
    .electionLeader: .core(.leader),
    .electionObserve: .core(.observe),
    .electionResign: .core(.resign),
    .certificateRolesGet: .core(.certificateRolesGet),
    .certificateRolesApply: .core(.certificateRolesApply),
    .importApply: .core(.importApply),
    .healthCheck: .healthCheck,
    .healthWatch: .healthWatch,
  ]
}
