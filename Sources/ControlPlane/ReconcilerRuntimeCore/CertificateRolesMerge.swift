public import JSON

/// The store's certificate roles after an update: what this version's components need joins what an
/// administrator has made of an earlier version's.
public struct CertificateRolesMerge {
  /// This version's.
  let own: [JSONValue]
  /// What the earlier version gave the store.
  let offered: [JSONValue]

  public init(own: [JSONValue], offered: [JSONValue]) {
    self.own = own
    self.offered = offered
  }

  /// This version's where nobody else has changed the present ones; else those, with the roles that
  /// they lack, and in each role the permissions that are new. What an administrator has taken out
  /// is not new, and stays out.
  public func roles(instead present: [JSONValue]) -> [JSONValue] {
    if present == offered { return own }
    let names = Set(present.compactMap { $0["name"]?.string })
    return present.map(grown) + own.filter { !names.contains($0["name"]?.string ?? "") }
  }

  private func grown(_ role: JSONValue) -> JSONValue {
    func permissions(_ roles: [JSONValue]) -> [JSONValue]? {
      roles.first { $0["name"] == role["name"] }.map { $0["permissions"]?.array ?? [] }
    }
    guard var object = role.object, let wanted = permissions(own),
      let before = permissions(offered)
    else { return role }
    let present = object["permissions"]?.array ?? []
    let new = wanted.filter { !before.contains($0) && !present.contains($0) }
    if new.isEmpty { return role }
    object["permissions"] = .array(present + new)
    return .object(object)
  }
}
