import Base
import EtcdAPI

enum KeyAccessMode {
  case read
  case write
}

/// The permissions of one client, from its certificate roles or its user.
struct Permissions {
  private(set) var isAdministrator = false
  /// Whether the client's certificate names a certificate role that exists, or `root`.
  private(set) var hasRole = false
  /// The user whose permissions these are; nil for those of a certificate role.
  private(set) var userName: Bytes?
  private var reads = RangeUnion([])
  private var writes = RangeUnion([])
  /// The prefixes of grant keys. The client may read a key K while the key prefix + K exists.
  private(set) var grants: [Bytes] = []

  static var unrestricted: Permissions { Permissions(isAdministrator: true) }

  private init(isAdministrator: Bool) {
    self.isAdministrator = isAdministrator
  }

  init(_ identity: ClientIdentity, under roles: CertificateRoles) {
    isAdministrator = identity.organizations.contains(CertificateRoles.administrator)
    let own = roles.roles.filter { identity.organizations.contains($0.name) }
    hasRole = isAdministrator || !own.isEmpty
    guard !isAdministrator else { return }
    var (readable, writable): ([RangeUnion.Element], [RangeUnion.Element]) = ([], [])
    for permission in own.flatMap(\.permissions) {
      if case .grants(let pattern) = permission.scope {
        if let prefix = pattern.keyForCommonName(identity.commonName) { grants.append(prefix) }
      }
      guard let range = permission.scope.range(for: identity.commonName) else { continue }
      if permission.canRead { readable.append(range) }
      if permission.canWrite { writable.append(range) }
    }
    (reads, writes) = (RangeUnion(readable), RangeUnion(writable))
  }

  /// A user that does not exist has no permissions.
  init(user name: Bytes, in store: AuthStore) {
    userName = name
    let roles = store.users[name]?.roles ?? []
    isAdministrator = roles.contains(AuthStore.root)
    guard !isAdministrator else { return }
    let granted = roles.flatMap { store.roles[$0] ?? [] }
    func permittedRanges(of kind: AuthPermission.Kind) -> RangeUnion {
      RangeUnion(
        granted.filter { $0.permType == kind || $0.permType == .readwrite }.map {
          ($0.key, KeyRange(key: $0.key, rangeEnd: $0.rangeEnd).exclusiveEnd)
        })
    }
    (reads, writes) = (permittedRanges(of: .read), permittedRanges(of: .write))
  }

  /// Returns the permissions that this user and a certificate role have in common.
  func intersection(_ role: Permissions) -> Permissions {
    if role.isAdministrator { return self }
    var both = role
    both.userName = userName
    if isAdministrator { return both }
    (both.reads, both.writes) = (reads.intersection(role.reads), writes.intersection(role.writes))
    both.grants = []
    return both
  }

  /// Whether the entire range is permitted. An empty range, whose end is not after its start, is
  /// evaluated by its start.
  func covers(_ range: KeyRange, _ access: KeyAccessMode) -> Bool {
    if isAdministrator { return true }
    // A single key is evaluated as an empty range, which avoids allocating its successor.
    let end = range.isSingle ? range.start : range.end
    return (access == .read ? reads : writes).covers(range.start, end)
  }

  /// The keys whose existence permits reading exactly this key.
  func grantKeys(for key: Bytes) -> [Bytes] {
    key.hasPrefix(Bytes("/")) ? grants.map { Bytes(joining: [$0, key]) } : []
  }
}

extension CertificateRoles.Permission.Scope {
  /// Returns the key range of the scope for a CN. Returns nil if the scope does not apply to this
  /// CN, or is a `grants` scope.
  func range(for commonName: Bytes) -> RangeUnion.Element? {
    switch self {
    case .key(let pattern): pattern.keyForCommonName(commonName).map { ($0, $0.successor) }
    case .prefix(let pattern): pattern.keyForCommonName(commonName).map { ($0, $0.prefixEnd) }
    case .range(let start, let end): (start, end)
    case .grants: nil
    }
  }
}

/// A cache of the permissions of recent clients.
///
/// It is a class so that reads, which change no state, can fill it. Every change of certificate
/// roles, users or roles must empty it.
final class PermissionCache {
  /// The cache is emptied when it has more clients than this.
  private static let clientsMax = 4096

  private var known: [ClientIdentity: Permissions] = [:]

  subscript(identity: ClientIdentity) -> Permissions? {
    get { known[identity] }
    set {
      if known.count >= PermissionCache.clientsMax { known.removeAll() }
      known[identity.detached] = newValue
    }
  }

  func removeAll() {
    known.removeAll()
  }
}
