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

  /// Creates a request whose retry rule depends only on its method.
  public init(_ method: MethodPath, _ message: some ProtobufMessage) {
    let isRepeatable = Self.repeatableMethods.contains(method)
    self.init(method, message, isRepeatable ? .repeatable : .onlyIfNotSent)
  }

  /// The methods that are always safe to repeat. They include `importApply`, because the store
  /// recognizes an import request that it has already applied.
  private static let repeatableMethods: [MethodPath] = [
    .range, .rangeStream, .leaseTimeToLive, .leaseLeases, .authenticate, .authStatus, .userGet,
    .userList, .roleGet, .roleList, .memberList, .status, .defragment, .hashKV, .importApply,
    .certificateRolesGet,
  ]

  // MARK: - Keys

  public static func range(_ request: RangeRequest) -> UnaryRequest {
    UnaryRequest(.range, request)
  }

  public static func put(_ request: PutRequest) -> UnaryRequest {
    UnaryRequest(.put, request)
  }

  public static func deleteRange(_ request: DeleteRangeRequest) -> UnaryRequest {
    UnaryRequest(.deleteRange, request)
  }

  public static func txn(_ request: TxnRequest) -> UnaryRequest {
    UnaryRequest(.txn, request, request.isReadOnly ? .repeatable : .onlyIfNotSent)
  }

  public static func compact(_ request: CompactionRequest) -> UnaryRequest {
    UnaryRequest(.compact, request)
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

  public static func leaseTimeToLive(_ request: LeaseTimeToLiveRequest) -> UnaryRequest {
    UnaryRequest(.leaseTimeToLive, request)
  }

  /// One lease renewal. The method is a stream, but is used here for one request and one response.
  public static func leaseKeepAlive(_ request: LeaseKeepAliveRequest) -> UnaryRequest {
    UnaryRequest(.leaseKeepAlive, request, .stream)
  }

  // MARK: - Users and roles

  public static func authenticate(_ request: AuthenticateRequest) -> UnaryRequest {
    UnaryRequest(.authenticate, request)
  }

  // MARK: - Cluster and maintenance

  public static func downgrade(_ request: DowngradeRequest) -> UnaryRequest {
    UnaryRequest(.downgrade, request, request.action == .validate ? .repeatable : .onlyIfNotSent)
  }

  public static func alarm(_ request: AlarmRequest) -> UnaryRequest {
    UnaryRequest(.alarm, request, request.action == .get ? .repeatable : .onlyIfNotSent)
  }
}
