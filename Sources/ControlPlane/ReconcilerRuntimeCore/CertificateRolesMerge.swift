public import JSON

/// The store's certificate roles after an update: what this version's components need joins what an
/// administrator has made of an earlier version's.
public struct CertificateRolesMerge {
  /// This version's.
  let defaults: [JSONValue]
  /// What the earlier version gave the store.
  let previousDefaults: [JSONValue]

  public init(defaults: [JSONValue], previousDefaults: [JSONValue]) {
    self.defaults = defaults
    self.previousDefaults = previousDefaults
  }

  /// This version's where nobody else has changed the present ones; else those, with the roles that
  /// they lack, and in each role the permissions that are new. What an administrator has taken out
  /// is not new, and stays out.
  public func roles(replacing current: [JSONValue]) -> [JSONValue] {
    if current == previousDefaults { return defaults }
    let names = Set(current.compactMap { $0["name"]?.string })
    return current.map(addingNewPermissions)
      + defaults.filter { !names.contains($0["name"]?.string ?? "") }
  }

  private func addingNewPermissions(_ role: JSONValue) -> JSONValue {
    func permissions(_ roles: [JSONValue]) -> [JSONValue]? {
      roles.first { $0["name"] == role["name"] }.map { $0["permissions"]?.array ?? [] }
    }
    guard var object = role.object, let desired = permissions(defaults),
      let before = permissions(previousDefaults)
    else { return role }
    let current = object["permissions"]?.array ?? []
    let new = desired.filter { !before.contains($0) && !current.contains($0) }
    if new.isEmpty { return role }
    object["permissions"] = .array(current + new)
    return .object(object)
  }
}
