public import Base
public import EtcdAPI
public import Protobuf

/// An encoded unary request and its retry rule.
public struct UnaryRequest: Hashable, Sendable {
  public let method: MethodPath
  public let body: Bytes
  public let rule: RetryRule

  private init(_ method: MethodPath, _ message: some ProtobufMessage, _ rule: RetryRule) {
    self.method = method
    self.rule = rule
    body = message.encoded
  }

  // MARK: - Keys

  public static func range(_ request: RangeRequest) -> UnaryRequest {
    UnaryRequest(.range, request, .repeatable)
  }

  /// A range whose response arrives in several messages, which the connection joins.
  public static func rangeStream(_ request: RangeRequest) -> UnaryRequest {
    UnaryRequest(.rangeStream, request, .repeatable)
  }

  public static func put(_ request: PutRequest) -> UnaryRequest {
    UnaryRequest(.put, request, .onlyIfNotSent)
  }

  public static func deleteRange(_ request: DeleteRangeRequest) -> UnaryRequest {
    UnaryRequest(.deleteRange, request, .onlyIfNotSent)
  }

  public static func txn(_ request: TxnRequest) -> UnaryRequest {
    UnaryRequest(.txn, request, request.isReadOnly ? .repeatable : .onlyIfNotSent)
  }

  public static func compact(_ request: CompactionRequest) -> UnaryRequest {
    UnaryRequest(.compact, request, .onlyIfNotSent)
  }

  // MARK: - Leases

  public static func leaseGrant(_ request: LeaseGrantRequest) -> UnaryRequest {
    // With a caller-chosen ID, a retry would fail with "already exists". If the store chooses the
    // ID, a duplicate lease only expires unused.
    UnaryRequest(.leaseGrant, request, request.id == 0 ? .repeatable : .onlyIfNotSent)
  }

  /// Pass `isRepeatable` if the caller treats "lease not found" as success, because a retry may
  /// return that.
  public static func leaseRevoke(
    _ request: LeaseRevokeRequest, isRepeatable: Bool = false
  ) -> UnaryRequest {
    UnaryRequest(.leaseRevoke, request, isRepeatable ? .repeatable : .onlyIfNotSent)
  }

  /// One lease renewal. The method is a stream, but is used here for one request and one response.
  public static func leaseKeepAlive(_ request: LeaseKeepAliveRequest) -> UnaryRequest {
    UnaryRequest(.leaseKeepAlive, request, .stream)
  }

  public static func leaseTimeToLive(_ request: LeaseTimeToLiveRequest) -> UnaryRequest {
    UnaryRequest(.leaseTimeToLive, request, .repeatable)
  }

  public static func leases() -> UnaryRequest {
    UnaryRequest(.leaseLeases, LeaseLeasesRequest(), .repeatable)
  }

  // MARK: - Users and roles

  public static func authenticate(_ request: AuthenticateRequest) -> UnaryRequest {
    UnaryRequest(.authenticate, request, .repeatable)
  }

  /// A request to one of the methods that read or change users, roles and the auth setting.
  public static func auth(_ method: MethodPath, _ request: some ProtobufMessage) -> UnaryRequest {
    let isReadOnly = [.authStatus, .userGet, .userList, .roleGet, .roleList].contains(method)
    return UnaryRequest(method, request, isReadOnly ? .repeatable : .onlyIfNotSent)
  }

  // MARK: - Cluster and maintenance

  public static func downgrade(_ request: DowngradeRequest) -> UnaryRequest {
    UnaryRequest(.downgrade, request, request.action == .validate ? .repeatable : .onlyIfNotSent)
  }

  public static func memberList(_ request: MemberListRequest) -> UnaryRequest {
    UnaryRequest(.memberList, request, .repeatable)
  }

  public static func memberAdd(_ request: MemberAddRequest) -> UnaryRequest {
    UnaryRequest(.memberAdd, request, .onlyIfNotSent)
  }

  public static func memberRemove(_ request: MemberRemoveRequest) -> UnaryRequest {
    UnaryRequest(.memberRemove, request, .onlyIfNotSent)
  }

  public static func memberUpdate(_ request: MemberUpdateRequest) -> UnaryRequest {
    UnaryRequest(.memberUpdate, request, .onlyIfNotSent)
  }

  public static func memberPromote(_ request: MemberPromoteRequest) -> UnaryRequest {
    UnaryRequest(.memberPromote, request, .onlyIfNotSent)
  }

  public static func moveLeader(_ request: MoveLeaderRequest) -> UnaryRequest {
    UnaryRequest(.moveLeader, request, .onlyIfNotSent)
  }

  public static func status() -> UnaryRequest {
    UnaryRequest(.status, StatusRequest(), .repeatable)
  }

  public static func alarm(_ request: AlarmRequest) -> UnaryRequest {
    UnaryRequest(.alarm, request, request.action == .get ? .repeatable : .onlyIfNotSent)
  }

  public static let defragment = UnaryRequest(.defragment, DefragmentRequest(), .repeatable)

  public static func hashKV(_ request: HashKVRequest) -> UnaryRequest {
    UnaryRequest(.hashKV, request, .repeatable)
  }

  /// Repeatable, because the store recognizes an import request that it has already applied.
  public static func applyImport(_ request: ImportRequest) -> UnaryRequest {
    UnaryRequest(.importApply, request, .repeatable)
  }

  public static func certificateRoles() -> UnaryRequest {
    UnaryRequest(.certificateRolesGet, CertificateRolesGetRequest(), .repeatable)
  }

  public static func applyCertificateRoles(
    _ request: CertificateRolesApplyRequest
  ) -> UnaryRequest {
    UnaryRequest(.certificateRolesApply, request, .onlyIfNotSent)
  }
}

extension TxnRequest {
  var isReadOnly: Bool {
    (success + failure).allSatisfy { operation in
      switch operation.request {
      case .range, nil: true
      case .put, .deleteRange: false
      case .txn(let nested): nested.isReadOnly
      }
    }
  }
}
