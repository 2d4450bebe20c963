import Base
import HTTP
import Objects
import Registry

/// Implements impersonation (`kubectl --as`). The RBAC verb `impersonate` is checked separately for
/// the user, each group, the UID and each extra value.
enum Impersonation {
  private static let prefix: Bytes = "impersonate-"
  private static let userField: Bytes = "impersonate-user"
  private static let groupField: Bytes = "impersonate-group"
  private static let uidField: Bytes = "impersonate-uid"
  private static let extraPrefix: Bytes = "impersonate-extra-"
  private static let authenticationGroup = "authentication.k8s.io"

  /// Returns the impersonated user, or `requester` if the request impersonates nobody.
  static func user(
    requestedIn request: APIRequest, by requester: UserInfo, _ serving: ServerContext
  ) throws(APIStatus) -> UserInfo {
    let fields = request.fields
    guard fields.hasName(startingWith: prefix) else { return requester }
    let name = fields[userField]?.text ?? ""
    let groups = fields.values(of: groupField).map(\.text)
    let uid = fields[uidField]?.text ?? ""
    let extra = userExtras(fields)
    guard !name.isEmpty else {
      guard !groups.isEmpty || !uid.isEmpty || !extra.isEmpty else { return requester }
      let target = GoStringFormatting.quoted(request.target)
      throw .plainText(
        500,
        "Internal Server Error: \(target): requested \(formatReferences(groups, uid, extra)) "
          + "without impersonating a user")
    }
    func requirePermission(_ resource: AccessAttributes.ResourceAttributes) throws(APIStatus) {
      let attributes = AccessAttributes(verb: "impersonate", .resource(resource))
      if serving.access.allows(requester, attributes) { return }
      throw Authorization.forbidden(requester, attributes)
    }
    var user = UserInfo(name: name, uid: uid, groups: groups, extra: extra)
    if let account = user.serviceAccount {
      try requirePermission(
        .init(plural: "serviceaccounts", namespace: account.namespace, name: account.name))
      if groups.isEmpty { user.groups = UserInfo.serviceAccountGroups(account.namespace) }
    } else {
      try requirePermission(.init(plural: "users", name: name))
    }
    for group in groups { try requirePermission(.init(plural: "groups", name: group)) }
    if !uid.isEmpty {
      try requirePermission(.init(group: authenticationGroup, plural: "uids", name: uid))
    }
    for entry in extra {
      for value in entry.values {
        let resource = AccessAttributes.ResourceAttributes(
          group: authenticationGroup, plural: "userextras", subresource: entry.name, name: value)
        try requirePermission(resource)
      }
    }
    let isAnonymous = name == UserInfo.anonymous.name
    let impliedGroup = isAnonymous ? UserInfo.unauthenticated : UserInfo.authenticated
    if !user.groups.contains(UserInfo.authenticated), !user.groups.contains(impliedGroup) {
      if isAnonymous || !user.groups.contains(UserInfo.unauthenticated) {
        user.groups.append(impliedGroup)
      }
    }
    return user
  }

  /// Groups the extra values by name. One name may appear in several headers, percent-encoded and
  /// in any case.
  private static func userExtras(_ fields: HeaderFields) -> [UserInfo.Extra] {
    var values: [String: [String]] = [:]
    for field in fields where field.name.hasPrefix(extraPrefix) {
      let coded = field.name.dropFirst(extraPrefix.count).text
      let name = PercentEncoding.decoded(ArraySlice(coded.utf8), plusIsSpace: false) ?? coded
      values[name.lowercased(), default: []].append(field.value.text)
    }
    return values.keys.sorted().map { UserInfo.Extra(name: $0, values: values[$0] ?? []) }
  }

  /// Formats the requested identities like Go's `%v` of core/v1 ObjectReferences: kind, namespace,
  /// name, UID, version, resource version and field path.
  private static func formatReferences(
    _ groups: [String], _ uid: String, _ extra: [UserInfo.Extra]
  ) -> String {
    var texts = groups.map { "{Group  \($0)    }" }
    for entry in extra {
      texts += entry.values.map { "{UserExtra  \($0)  \(authenticationGroup)/v1  \(entry.name)}" }
    }
    if !uid.isEmpty { texts.append("{UID  \(uid)  \(authenticationGroup)/v1  }") }
    return "[\(texts.joined(separator: " "))]"
  }
}
