import Base
import JSON
import Objects
import ReconcilerKit
import Registry

/// Prevents privilege escalation: a user may write only roles and bindings that grant permissions
/// that the user already has (apiserver registry/rbac).
enum PrivilegeEscalationCheck {
  private static let group = "rbac.authorization.k8s.io"

  /// Throws 403 for a transaction that grants more than the user holds.
  static func requireNoEscalation(
    _ transaction: ObjectTransaction, by user: UserInfo, _ serving: ServerContext
  ) throws(APIStatus) {
    guard !user.isMaster else { return }
    for write in transaction.writes {
      guard case .put(.object(let key), let value) = write else { continue }
      switch key.kind {
      case .role, .clusterRole, .roleBinding, .clusterRoleBinding, .namespace:
        try requireNoEscalation(parseObject(value), key, by: user, serving)
      default: continue
      }
    }
  }

  /// Throws 403 if the object, as it would be written, grants more than the user holds.
  static func requireNoEscalation(
    _ object: JSONObject, _ key: ObjectKey, by user: UserInfo, _ serving: ServerContext
  ) throws(APIStatus) {
    guard !user.isMaster else { return }
    let old = serving.view[key]?.json
    if let old, isEqualIgnoringGCFields(object, old) { return }
    let reason =
      switch key.kind {
      case .role, .clusterRole:
        rejectionReason(ofRole: object, replacing: old, key, user, serving.access)
      case .roleBinding, .clusterRoleBinding:
        try rejectionReason(ofBinding: object, key, user, serving.access)
      case .namespace: rejectionReason(ofNamespace: object, replacing: old, user, serving.access)
      default: nil as String?
      }
    guard let reason else { return }
    throw APIStatus(.forbidden(key.kind, name: key.name, reason: reason))
  }

  private static func parseObject(_ bytes: Bytes) -> JSONObject {
    do throws(JSONError) {
      return try JSONValue(parsing: bytes).object ?? JSONObject()
    } catch {
      preconditionFailure("the registry writes JSON")
    }
  }

  /// The garbage collector's fields grant no permissions.
  private static func isEqualIgnoringGCFields(_ object: JSONObject, _ old: JSONObject) -> Bool {
    var (left, right) = (object, old)
    for name in ["ownerReferences", "finalizers", "managedFields"] {
      left.editMember("metadata") { $0[name] = nil }
      right.editMember("metadata") { $0[name] = nil }
    }
    return left == right
  }

  // MARK: - Namespaces

  /// Returns an error message if the user sets a namespace annotation that gives access to another
  /// namespace's deleted volumes, but may not create PersistentVolumes. A user who may create them
  /// can already read the data of all namespaces.
  private static func rejectionReason(
    ofNamespace namespace: JSONObject, replacing old: JSONObject?, _ user: UserInfo,
    _ access: RBACIndex
  ) -> String? {
    let volumes = AccessAttributes.ResourceAttributes(plural: Kind.persistentVolume.plural)
    let before = old.map { ObjectMeta(of: $0).annotations } ?? [:]
    let changed = ObjectMeta(of: namespace).annotations.filter { before[$0.key] != $0.value }.keys
    guard let name = changed.filter({ ExtensionKeyPermission(of: $0) == .createVolumes }).min(),
      !access.allows(user, AccessAttributes(verb: "create", .resource(volumes)))
    else { return nil }
    return "the annotation \(name) gives access to the deleted volumes of another namespace, and "
      + "requires the permission to create persistentvolumes"
  }

  // MARK: - Roles

  private static func rejectionReason(
    ofRole role: JSONObject, replacing old: JSONObject?, _ key: ObjectKey, _ user: UserInfo,
    _ access: RBACIndex
  ) -> String? {
    if isAllowed("escalate", key, in: key.namespace, user, access) { return nil }
    let isAggregated = role["aggregationRule"]?.isNull == false
    let wasAggregated = old?["aggregationRule"]?.isNull == false
    if let old, role["rules"] == old["rules"], role["aggregationRule"] == old["aggregationRule"] {
      return nil
    }
    let held = access.rules(of: user, in: key.namespace)
    let missing = PolicyRule.uncoveredRules(from: held, of: PolicyRule.rules(of: role))
    guard missing.isEmpty else { return errorMessage(user, missing) }
    // An aggregated role can collect any permission.
    if isAggregated || wasAggregated,
      !PolicyRule.uncoveredRules(from: held, of: PolicyRule.everything).isEmpty
    {
      return "must have cluster-admin privileges to use the aggregationRule"
    }
    return nil
  }

  // MARK: - Bindings

  private static func rejectionReason(
    ofBinding binding: JSONObject, _ key: ObjectKey, _ user: UserInfo, _ access: RBACIndex
  ) throws(APIStatus) -> String? {
    guard let role = RBACIndex.role(of: .init(binding), in: key.namespace) else { return nil }
    if isAllowed("bind", role, in: key.namespace, user, access) { return nil }
    guard let granted = access.rules(of: role) else {
      throw APIStatus(.notFound(role.kind, name: role.name))
    }
    let missing = PolicyRule.uncoveredRules(
      from: access.rules(of: user, in: key.namespace), of: granted)
    return missing.isEmpty ? nil : errorMessage(user, missing)
  }

  private static func isAllowed(
    _ verb: String, _ role: ObjectKey, in namespace: String, _ user: UserInfo, _ access: RBACIndex
  ) -> Bool {
    let resource = AccessAttributes.ResourceAttributes(
      group: group, plural: role.kind.plural, namespace: namespace, name: role.name)
    return access.allows(user, AccessAttributes(verb: verb, .resource(resource)))
  }

  /// Returns the error message, with the missing rules sorted by their text.
  private static func errorMessage(_ user: UserInfo, _ missing: [PolicyRule]) -> String {
    let groups = user.groups.map(GoStringFormatting.quoted).joined(separator: " ")
    let rules = Set(missing.map(\.text)).sorted { $0.utf8.lexicographicallyPrecedes($1.utf8) }
    return
      "user \(GoStringFormatting.quoted(user.name)) (groups=[\(groups)]) is attempting to grant RBAC "
      + "permissions not currently held:\n" + rules.joined(separator: "\n")
  }
}
