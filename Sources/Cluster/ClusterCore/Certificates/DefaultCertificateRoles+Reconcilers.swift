public import Base
import JSON

extension DefaultCertificateRoles {
  /// The prefix that keeps the roles of custom reconcilers apart from the built-in roles and users.
  public static let reconcilerPrefix = "reconciler:"

  /// Adds the role of a custom reconciler to the store's roles, unless it is already there.
  public static func add(_ name: String, desired: Bytes, actual: Bytes, state: Bytes) -> HostStep {
    let added = role(name, read(desired.text), write(actual.text, state.text))
    return HostStep.store(.readRoles).then { host in
      guard let roles = host.contents?.json?["roles"]?.array else {
        throw CommandError(
          "refusing to issue a certificate that would have full access to the store: "
            + "no access rules (certificate roles) are configured",
          advice: "run 'keelson store certificate-roles apply \(host.directory.rolesFile)'")
      }
      if let existing = roles.first(where: { $0["name"]?.string == name }) {
        guard existing != added else { return [] }
        // Replacing the role would change the access of certificates that are in use.
        throw CommandError(
          "the certificate role \(name) (the access rules for this reconciler) "
            + "already exists with different permissions",
          advice:
            "choose another reconciler name, or remove the role first (see 'keelson help roles')")
      }
      for other in roles { try requireNoOverlap(of: actual, with: other) }
      return .store(.writeRoles(document(of: roles + [added])))
    }
  }

  /// Allows equal prefixes, because each replica of a reconciler may have its own certificate.
  private static func requireNoOverlap(of actual: Bytes, with role: JSONValue) throws {
    guard let name = role["name"]?.string, name.hasPrefix(bytes: reconcilerPrefix) else { return }
    let written = (role["permissions"]?.array ?? []).filter { $0["access"] != "read" }
    for prefix in written.compactMap({ $0["key"]?.string }).map({ Bytes($0) })
    where prefix != actual && (prefix.hasPrefix(actual) || actual.hasPrefix(prefix)) {
      throw CommandError(
        "--actual \(actual.text) overlaps the key prefix \(prefix.text), which another "
          + "reconciler (\(name)) writes to; the two would delete each other's keys",
        advice: "choose another prefix, or first revoke the other reconciler's access "
          + "(see 'keelson help roles')")
    }
  }
}
