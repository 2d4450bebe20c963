public import JSON

/// Merges the store's certificate roles during an upgrade: adds the permissions that the new
/// release needs, and preserves an administrator's changes to the earlier release's roles.
public struct CertificateRolesMerge {
  let defaults: [JSONValue]
  let previousDefaults: [JSONValue]

  public init(defaults: [JSONValue], previousDefaults: [JSONValue]) {
    self.defaults = defaults
    self.previousDefaults = previousDefaults
  }

  /// Returns the new release's roles if the current ones are unmodified. Otherwise returns the
  /// current roles, plus the missing roles and the permissions that are new in that release.
  /// Permissions that an administrator removed stay removed.
  public func mergedRoles(replacing current: [JSONValue]) -> [JSONValue] {
    if current == previousDefaults { return defaults }
    let names = Set(current.compactMap { $0["name"]?.string })
    return current.map(addingNewPermissions)
      + defaults.filter { !names.contains($0["name"]?.string ?? "") }
  }

  private func addingNewPermissions(_ role: JSONValue) -> JSONValue {
    func rolePermissions(_ roles: [JSONValue]) -> [JSONValue]? {
      roles.first { $0["name"] == role["name"] }.map { $0["permissions"]?.array ?? [] }
    }
    guard var object = role.object, let desired = rolePermissions(defaults),
      let before = rolePermissions(previousDefaults)
    else { return role }
    let current = object["permissions"]?.array ?? []
    let new = desired.filter { !before.contains($0) && !current.contains($0) }
    if new.isEmpty { return role }
    object["permissions"] = .array(current + new)
    return .object(object)
  }
}
