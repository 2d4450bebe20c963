import Base
import EtcdAPI
import Protobuf

/// A description of a change of users, roles or whether authentication is enabled, for the log. It
/// never contains a password or a hash.
public struct AuthAuditEntry: Hashable, Sendable {
  /// The change, such as "added a user".
  public let action: String
  public private(set) var user: String?
  public private(set) var role: String?
  /// The user name or certificate common name of the client that made the change, or nil if it had
  /// neither.
  public let caller: String?

  /// Returns nil for a command that changes neither users nor roles.
  init?(_ command: KVCommand) {
    guard let change = try? AuthChange(decoding: command.body), let action = change.kind.action
    else { return nil }
    self.action = action
    if case .token(let name, _)? = command.identity?.user {
      caller = name.text
    } else {
      caller = command.identity?.certificate?.commonName.text
    }
    // The first field of every request is the name of the user or role.
    let name = try? AuthUserGetRequest(decoding: change.request).name
    switch change.kind {
    case .offerSecret, .enable, .disable: break
    case .addUser, .deleteUser, .changePassword: user = name
    case .addRole, .deleteRole, .grantPermission, .revokePermission: role = name
    case .grantRole, .revokeRole:
      user = name
      role = try? AuthUserGrantRoleRequest(decoding: change.request).role
    }
  }
}

extension AuthChange.Kind {
  fileprivate var action: String? {
    switch self {
    case .offerSecret: nil
    case .enable: "enabled authentication"
    case .disable: "disabled authentication"
    case .addUser: "added a user"
    case .deleteUser: "deleted a user"
    case .changePassword: "changed the password of a user"
    case .grantRole: "granted a role to a user"
    case .revokeRole: "revoked a role from a user"
    case .addRole: "added a role"
    case .deleteRole: "deleted a role"
    case .grantPermission: "granted a permission to a role"
    case .revokePermission: "revoked a permission from a role"
    }
  }
}
