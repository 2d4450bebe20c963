public import Base
public import EtcdAPI
public import StoreServerCore

/// How the server handles a gRPC path.
public enum MethodRoute: Hashable, Sendable {
  /// The `StoreMember` serves the method.
  case core(RPCMethod)
  /// grpc.health.v1.Health, which the server handles itself.
  case healthCheck, healthWatch
  case unimplemented(EtcdStatus)
}

/// Maps gRPC paths to methods.
public struct MethodTable: Sendable {
  /// The methods, indexed by path length. Few share a length, and comparing is cheaper than
  /// hashing.
  private var calls: [[(path: Bytes, call: MethodRoute)]] = []
  private let services: Set<Substring>

  public init() {
    for (method, call) in Self.served {
      let path = Bytes(method.rawValue)
      while calls.count <= path.count { calls.append([]) }
      calls[path.count].append((path, call))
    }
    services = Set(MethodPath.allCases.compactMap { $0.rawValue.split(byte: "/").first })
  }

  public subscript(path: Bytes) -> MethodRoute {
    guard path.count < calls.count,
      let index = calls[path.count].firstIndex(where: { $0.path == path })
    else { return .unimplemented(unknownMethodStatus(path)) }
    return calls[path.count][index].call
  }

  /// Returns the service and method names for metric labels.
  static func names(of method: RPCMethod) -> (service: String, call: String) {
    guard let path = served.first(where: { $0.value == .core(method) })?.key.rawValue else {
      preconditionFailure("\(method) has a path")
    }
    let parts = path.split(byte: "/")
    return (String(parts[0]), String(parts[1]))
  }

  /// Returns grpc-go's error text, which clients match to fall back to older methods.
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
