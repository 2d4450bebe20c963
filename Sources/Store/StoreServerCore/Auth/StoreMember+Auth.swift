public import Base
import EtcdAPI
import KVStore
import Protobuf

/// A command that is delayed until it is known whether every member supports its log format.
struct WriteAwaitingFormatCheck {
  var command: KVCommand
  let until: Instant
}

/// The Auth service. Passwords are hashed and verified on worker threads, and never enter the log.
extension StoreMember {
  /// The key that signs simple tokens; empty if the store has none yet.
  public var tokenSecret: Bytes { keySpace.tokenSecret }

  /// The auth methods that write and carry no password.
  private static let authChanges: [RPCMethod: AuthChange.Kind] = [
    .authEnable: .enable, .authDisable: .disable, .userDelete: .deleteUser,
    .userGrantRole: .grantRole, .userRevokeRole: .revokeRole, .roleAdd: .addRole,
    .roleDelete: .deleteRole, .roleGrantPermission: .grantPermission,
    .roleRevokePermission: .revokePermission,
  ]

  mutating func handleAuthRequest(
    _ origin: RequestOrigin, _ method: RPCMethod, _ identity: ClientIdentity?, _ body: Bytes
  ) throws(KVError) {
    if let kind = Self.authChanges[method] {
      proposeAuthChange(kind, body, identity, for: origin)
    } else if method == .userAdd || method == .userChangePassword {
      try handlePasswordChange(origin, method, identity, body)
    } else if method == .authenticate {
      enqueueRead(.authenticate(try RequestValidator.decode(body)), origin, identity)
    } else if method == .userGet || method == .roleGet {
      // Both requests have only a name field, so one type decodes both.
      let name = Bytes(try RequestValidator.decode(body, as: AuthUserGetRequest.self).name)
      enqueueRead(.auth(method == .userGet ? .user(name) : .role(name)), origin, identity)
    } else {
      let query: AuthQuery = method == .userList ? .users : method == .roleList ? .roles : .status
      enqueueRead(.auth(query), origin, identity)
    }
  }

  private mutating func proposeAuthChange(
    _ kind: AuthChange.Kind, _ body: Bytes, _ identity: ClientIdentity?, for origin: RequestOrigin
  ) {
    if kind == .enable, wouldLockOutComponents {
      return output.endCall(origin, .componentsWithoutRoles)
    }
    let change = AuthChange(kind, request: body, secret: configuration.proposedTokenSecret)
    propose(.auth, change.encoded, identity, for: .unary(origin))
  }

  /// Whether enabling authentication would lock out Keelson's controllers, because they use this
  /// store without certificate roles.
  private var wouldLockOutComponents: Bool {
    guard !keySpace.isAuthEnabled, !keySpace.hasCertificateRoles else { return false }
    return ["/election/", "/registry/"].allSatisfy {
      keySpace.estimatedKeysToScan(for: RangeRequest(prefix: $0)) > 0
    }
  }

  /// Handles UserAdd or UserChangePassword. A request with a plaintext password is submitted again
  /// once the password is hashed.
  private mutating func handlePasswordChange(
    _ origin: RequestOrigin, _ method: RPCMethod, _ identity: ClientIdentity?, _ body: Bytes
  ) throws(KVError) {
    let password: String?
    let withoutPassword: Bytes
    if method == .userAdd {
      var request: AuthUserAddRequest = try RequestValidator.decode(body)
      let isHashed = request.password.isEmpty && !request.hashedPassword.isEmpty
      password = isHashed || request.options?.noPassword == true ? nil : request.password
      request.password = ""
      withoutPassword = request.encoded
    } else {
      var request: AuthUserChangePasswordRequest = try RequestValidator.decode(body)
      password = request.password.isEmpty ? nil : request.password
      request.password = ""
      withoutPassword = request.encoded
    }
    guard let password else {
      let kind: AuthChange.Kind = method == .userAdd ? .addUser : .changePassword
      return proposeAuthChange(kind, withoutPassword, identity, for: origin)
    }
    let work = PasswordJob.Operation.hash(method, identity, request: withoutPassword)
    enqueueRead(
      .password(PasswordJob(origin: origin, password: Bytes(password), operation: work)), origin,
      identity)
  }

  /// Requests a password hash, but only for an administrator, because hashing is expensive.
  mutating func startPasswordHashing(_ job: PasswordJob, for read: WaitingRead) throws(KVError) {
    try keySpace.authorize(.administrator, read.identity)
    output.emit(.password(job))
  }

  /// Requests the verification of a password against the current state.
  mutating func startAuthentication(
    _ request: AuthenticateRequest, for origin: RequestOrigin
  ) throws(KVError) {
    let user = Bytes(request.name)
    let hash = try keySpace.passwordHash(of: user)
    guard !keySpace.tokenSecret.isEmpty else {
      // Backups do not contain the token secret, so the first Authenticate call after a restore
      // proposes a new one.
      let offer = AuthChange(
        .offerSecret, request: Bytes(), secret: configuration.proposedTokenSecret)
      return propose(.auth, offer.encoded, .store, for: .authenticate(origin, request))
    }
    let work = PasswordJob.Operation.verify(user: user, hash: hash, revision: keySpace.authRevision)
    output.emit(
      .password(PasswordJob(origin: origin, password: Bytes(request.password), operation: work)))
  }

  // MARK: - Log formats

  /// Queues an `auth` command, or a command whose identity has a user, in a log format that every
  /// member supports. The command is delayed or rejected if that is not possible yet.
  mutating func enqueueIfFormatSupported(_ write: WriteAwaitingFormatCheck) {
    var write = write
    if write.command.identity?.user != nil, !keySpace.isAuthUsed {
      // The entries that this member has not applied yet may enable authentication.
      guard catchUp.isComplete else { return writesAwaitingFormatCheck.append(write) }
      write.command.identity = write.command.identity?.certificate
    }
    guard write.command.kind == .auth, !isSupportedByAllMembers(.auth) else {
      return proposalQueue.add(write.command, at: now.instant)
    }
    // The members of a new cluster will publish their formats shortly, so wait for them.
    let isStarting = reportedMemberList.members.contains {
      publishedRecord(of: NodeID($0.id)) == nil
    }
    if isStarting || !catchUp.isComplete, now.instant < write.until {
      return writesAwaitingFormatCheck.append(write)
    }
    if let rejected = pendingWrites.remove(write.command.request) {
      endCall(rejected.requester, .notCapable)
    }
  }

  mutating func retryWritesAwaitingFormatCheck() {
    for write in exchange(&writesAwaitingFormatCheck, with: [])
    where pendingWrites.contains(write.command.request) {
      enqueueIfFormatSupported(write)
    }
  }
}

extension PasswordJob {
  /// Returns the request of an `Operation.hash` job with the hash in it, or nil for other jobs.
  public func requestWithPasswordHash(with hash: Bytes) -> ClientEvent? {
    guard case .hash(let method, let identity, let request) = operation else { return nil }
    // In protobuf, the last occurrence of a field wins.
    let encoded = Base64.encode(hash)
    let field =
      method == .userAdd
      ? AuthUserAddRequest(hashedPassword: encoded).encoded
      : AuthUserChangePasswordRequest(hashedPassword: encoded).encoded
    return .request(origin, method, identity, body: Bytes(joining: [request, field]))
  }
}

extension EtcdStatus {
  fileprivate static let componentsWithoutRoles = EtcdStatus(
    code: 9,
    text: "auth: Keelson's controllers use this store without certificate roles and would lose "
      + "access; apply certificate roles first, see 'keelson help users'")
}
