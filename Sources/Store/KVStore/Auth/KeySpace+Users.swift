public import Base
public import EtcdAPI
import Protobuf

/// A request of the Auth service that only reads.
public enum AuthQuery: Hashable, Sendable {
  case status
  case user(Bytes)
  case users
  case role(Bytes)
  case roles
}

extension KeySpace {
  public var isAuthEnabled: Bool { auth.isEnabled }
  /// Whether the auth state was ever changed. If so, every member is known to support
  /// authentication.
  public var isAuthUsed: Bool { auth.isUsed }
  public var authRevision: UInt64 { auth.revision }
  /// The key that signs simple tokens; empty if the store has none yet.
  public var tokenSecret: Bytes { auth.tokenSecret }
  public var hasCertificateRoles: Bool { certificateRoles != nil }

  /// Applies an `AuthChange`. It takes effect immediately, including for open watches.
  mutating func applyAuthChange(
    _ command: KVCommand, _ writer: inout ResponseWriter
  ) throws(KVError) {
    let decoded: AuthChange?
    do { decoded = try AuthChange(decoding: command.body) } catch { throw .malformed(error) }
    guard let change = decoded else { throw .auth(.invalidManagement) }
    try authorize(.administrator, command.identity)
    let (wasEnabled, before) = (auth.isEnabled, auth.revision)
    switch change.kind {
    case .offerSecret: break
    case .enable: try editAuthStore(change) { (store, _: AuthEnableRequest) in try store.enable() }
    case .disable: auth.disable()
    case .addUser: try editAuthStore(change) { try $0.addUser($1) }
    case .deleteUser: try editAuthStore(change) { try $0.deleteUser($1) }
    case .changePassword: try editAuthStore(change) { try $0.changePassword($1) }
    case .grantRole: try editAuthStore(change) { try $0.grantRole($1) }
    case .revokeRole: try editAuthStore(change) { try $0.revokeRole($1) }
    case .addRole: try editAuthStore(change) { try $0.addRole($1) }
    case .deleteRole: try editAuthStore(change) { try $0.deleteRole($1) }
    case .grantPermission: try editAuthStore(change) { try $0.grantPermission($1) }
    case .revokePermission: try editAuthStore(change) { try $0.revokePermission($1) }
    }
    if auth.tokenSecret.isEmpty, auth.isUsed { auth.tokenSecret = change.secret.detached }
    if auth.isEnabled != wasEnabled || (wasEnabled && auth.revision != before) {
      if !configuration.plantedBug.is(.revokedPermissionKept) { permissionCache.removeAll() }
      cancelUnauthorizedWatches()
    }
    writer.writeHeader(revision)
  }

  private mutating func editAuthStore<Request: ProtobufMessage>(
    _ change: AuthChange, _ body: (inout AuthStore, Request) throws -> Void
  ) throws(KVError) {
    let request: Request = try RequestValidator.decode(change.request)
    do { try body(&auth, request) } catch { throw .auth(error as? AuthError ?? .invalidManagement) }
  }

  /// Responds to a read of users or roles. Any user may read their own user and roles.
  public func writeAuthResponse(
    _ query: AuthQuery, identity: ClientIdentity?, header: ResponseHeader,
    into buffer: inout ByteBuffer
  ) throws(KVError) {
    let caller = try permissions(identity)?.userName
    var header = header
    header.revision = revision
    switch query {
    case .status:
      try authorize(auth.isEnabled ? .administrator : .authenticated, identity)
      AuthStatusResponse(header: header, enabled: auth.isEnabled, authRevision: auth.revision)
        .encode(into: &buffer)
    case .user(let name):
      if caller != name { try authorize(.administrator, identity) }
      guard let user = auth.users[name] else { throw .auth(.userNotFound) }
      AuthUserGetResponse(header: header, roles: user.roles.map(\.text)).encode(into: &buffer)
    case .users:
      try authorize(.administrator, identity)
      AuthUserListResponse(header: header, users: auth.users.keys.sorted().map(\.text))
        .encode(into: &buffer)
    case .role(let name):
      let isOwn = caller.flatMap { auth.users[$0]?.roles.contains(name) } ?? false
      if !isOwn { try authorize(.administrator, identity) }
      guard let granted = auth.roles[name] else { throw .auth(.roleNotFound) }
      let everything = AuthPermission(permType: .readwrite, rangeEnd: KeyRanges.unbounded)
      AuthRoleGetResponse(header: header, perm: name == AuthStore.root ? [everything] : granted)
        .encode(into: &buffer)
    case .roles:
      try authorize(.administrator, identity)
      AuthRoleListResponse(header: header, roles: auth.roles.keys.sorted().map(\.text))
        .encode(into: &buffer)
    }
  }

  /// Returns the hash that a user's password must match; empty if the user does not exist.
  public func passwordHash(of name: Bytes) throws(KVError) -> Bytes {
    guard auth.isEnabled else { throw .auth(.notEnabled) }
    guard let user = auth.users[name] else { return Bytes() }
    guard !user.hasNoPassword else { throw .auth(.userHasNoPassword) }
    return user.passwordHash
  }
}
