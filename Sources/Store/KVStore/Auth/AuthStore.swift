import Base
public import EtcdAPI

/// etcd's users and roles, and whether clients must authenticate.
struct AuthStore {
  struct User {
    /// The bcrypt hash. If it is empty, no password matches.
    var passwordHash: Bytes
    /// The user was added with `no_password`, and can only authenticate by certificate.
    let hasNoPassword: Bool
    /// The names of the user's roles, sorted.
    var roles: [Bytes] = []
    /// The auth revision at which the password was set. Older tokens are invalid.
    var passwordRevision: UInt64
  }

  /// The name of the user that `enable` requires, and of the role that may do everything.
  static let root: Bytes = "root"
  /// The maximum length of a name. It is limited because a user's name is stored with every
  /// revision that the user writes.
  static let nameBytesMax = 1_024

  var isEnabled = false
  /// The auth revision. As in etcd, it starts at 1 and is incremented by each change, except for
  /// enabling authentication.
  var revision: UInt64 = 1
  /// The revision at which authentication was last disabled. Older tokens are invalid.
  var disabledRevision: UInt64 = 0
  /// The key that signs simple tokens. It is empty until the first change, and after a restore.
  var tokenSecret = Bytes()
  var users: [Bytes: User] = [:]
  /// The permissions of each role, sorted by key.
  var roles: [Bytes: [AuthPermission]] = [:]

  /// Whether the auth state was ever changed. If so, every member is known to support
  /// authentication.
  var isUsed: Bool { revision > 1 || isEnabled }

  /// Returns the user of a token that was issued at `revision`, if the token is still valid.
  func user(named name: Bytes, tokenRevision revision: UInt64) -> User? {
    guard let user = users[name], revision >= max(user.passwordRevision, disabledRevision) else {
      return nil
    }
    return user
  }

  // MARK: - Changes

  mutating func enable() throws(AuthError) {
    guard let root = users[Self.root] else { throw .rootUserMissing }
    guard root.roles.contains(Self.root) else { throw .rootRoleMissing }
    isEnabled = true
  }

  mutating func disable() {
    guard isEnabled else { return }
    isEnabled = false
    revision += 1
    disabledRevision = revision
  }

  mutating func addUser(_ request: AuthUserAddRequest) throws(AuthError) {
    let name = Bytes(request.name)
    guard !name.isEmpty else { throw .userNameEmpty }
    guard name.count <= Self.nameBytesMax else { throw .nameTooLong }
    guard users[name] == nil else { throw .userExists }
    let hasNoPassword = request.options?.noPassword ?? false
    let hash = hasNoPassword ? Bytes() : try Self.decodePasswordHash(request.hashedPassword)
    revision += 1
    users[name] = User(passwordHash: hash, hasNoPassword: hasNoPassword, passwordRevision: revision)
  }

  mutating func deleteUser(_ request: AuthUserDeleteRequest) throws(AuthError) {
    let name = Bytes(request.name)
    if isEnabled, name == Self.root { throw .invalidManagement }
    guard users.removeValue(forKey: name) != nil else { throw .userNotFound }
    revision += 1
  }

  mutating func changePassword(_ request: AuthUserChangePasswordRequest) throws(AuthError) {
    let name = Bytes(request.name)
    guard var user = users[name] else { throw .userNotFound }
    if !user.hasNoPassword {
      user.passwordHash = try Self.decodePasswordHash(request.hashedPassword)
    }
    revision += 1
    user.passwordRevision = revision
    users[name] = user
  }

  private static func decodePasswordHash(_ encoded: String) throws(AuthError) -> Bytes {
    guard let hash = Base64.decode(encoded), hash.isEmpty || hash.hasPrefix("$2"), hash.count <= 60
    else { throw .invalidPasswordHash }
    return hash
  }

  mutating func grantRole(_ request: AuthUserGrantRoleRequest) throws(AuthError) {
    let (name, role) = (Bytes(request.user), Bytes(request.role))
    guard let granted = users[name]?.roles else { throw .userNotFound }
    guard role == Self.root || roles[role] != nil else { throw .roleNotFound }
    if granted.contains(role) { return }
    users[name]?.roles.insert(
      role, at: firstIndexByBinarySearch(granted.count) { granted[$0] < role })
    revision += 1
  }

  mutating func revokeRole(_ request: AuthUserRevokeRoleRequest) throws(AuthError) {
    let (name, role) = (Bytes(request.name), Bytes(request.role))
    if isEnabled, name == Self.root, role == Self.root { throw .invalidManagement }
    guard let granted = users[name]?.roles else { throw .userNotFound }
    guard granted.contains(role) else { throw .roleNotGranted }
    users[name]?.roles = granted.filter { $0 != role }
    revision += 1
  }

  mutating func addRole(_ request: AuthRoleAddRequest) throws(AuthError) {
    let name = Bytes(request.name)
    guard !name.isEmpty else { throw .roleNameEmpty }
    guard name.count <= Self.nameBytesMax else { throw .nameTooLong }
    guard roles[name] == nil else { throw .roleExists }
    roles[name] = []
    revision += 1
  }

  mutating func deleteRole(_ request: AuthRoleDeleteRequest) throws(AuthError) {
    let role = Bytes(request.role)
    if isEnabled, role == Self.root { throw .invalidManagement }
    guard roles.removeValue(forKey: role) != nil else { throw .roleNotFound }
    for (name, user) in users where user.roles.contains(role) {
      users[name]?.roles.removeAll { $0 == role }
    }
    revision += 1
  }

  mutating func grantPermission(_ request: AuthRoleGrantPermissionRequest) throws(AuthError) {
    guard var permission = request.perm else { throw .permissionNotGiven }
    guard !permission.key.isEmpty,
      !KeyRange(key: permission.key, rangeEnd: permission.rangeEnd).isEmpty
    else { throw .invalidManagement }
    let name = Bytes(request.name)
    guard var granted = roles.removeValue(forKey: name) else { throw .roleNotFound }
    (permission.key, permission.rangeEnd) = (permission.key.detached, permission.rangeEnd.detached)
    let first = firstIndexByBinarySearch(granted.count) { granted[$0].key < permission.key }
    let end = firstIndexByBinarySearch(granted.count) { granted[$0].key <= permission.key }
    if let same = granted[first..<end].firstIndex(where: { $0.rangeEnd == permission.rangeEnd }) {
      granted[same] = permission
    } else {
      granted.insert(permission, at: end)
    }
    roles[name] = granted
    revision += 1
  }

  mutating func revokePermission(_ request: AuthRoleRevokePermissionRequest) throws(AuthError) {
    let name = Bytes(request.role)
    guard let granted = roles[name] else { throw .roleNotFound }
    let remaining = granted.filter { $0.key != request.key || $0.rangeEnd != request.rangeEnd }
    guard remaining.count < granted.count else { throw .permissionNotGranted }
    roles[name] = remaining
    revision += 1
  }
}

/// The reason why a request about users or roles was rejected.
public enum AuthError: Error, Hashable, Sendable {
  case rootUserMissing, rootRoleMissing
  case userNameEmpty, userExists, userNotFound
  case roleNameEmpty, roleExists, roleNotFound, roleNotGranted
  case permissionNotGiven, permissionNotGranted
  case invalidManagement, nameTooLong, invalidPasswordHash
  case notEnabled, wrongPassword, userHasNoPassword, invalidToken

  /// The gRPC status. It has etcd's code and message if etcd defines the same error.
  public var status: EtcdStatus {
    switch self {
    case .rootUserMissing: .rootUserMissing
    case .rootRoleMissing: .rootRoleMissing
    case .userNameEmpty: .userNameEmpty
    case .userExists: .userExists
    case .userNotFound: .userNotFound
    case .roleNameEmpty: .roleNameEmpty
    case .roleExists: .roleExists
    case .roleNotFound: .roleNotFound
    case .roleNotGranted: .roleNotGranted
    case .permissionNotGiven: .permissionNotGiven
    case .permissionNotGranted: .permissionNotGranted
    case .invalidManagement: .invalidAuthManagement
    case .nameTooLong:
      EtcdStatus(
        code: 3, text: "auth: a user or role name must be at most \(AuthStore.nameBytesMax) bytes")
    case .invalidPasswordHash:
      EtcdStatus(code: 3, text: "auth: hashedPassword must be a bcrypt hash in base64")
    case .notEnabled: .authNotEnabled
    case .wrongPassword: .authenticationFailed
    case .userHasNoPassword:
      EtcdStatus(
        code: 2, text: "auth: authentication failed, password was given for no password user")
    case .invalidToken: .invalidAuthToken
    }
  }
}
