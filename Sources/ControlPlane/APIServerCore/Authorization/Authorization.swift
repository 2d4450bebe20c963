import Base
import Objects
import Registry

/// Authorizes a request with RBAC or, for a node, with the node authorizer.
enum Authorization {
  /// Health probes arrive before any RBAC rules are loaded, and reveal no secrets.
  private static let openPaths: Set = ["/healthz", "/livez", "/readyz"]

  /// Marks the request as authorized, or throws 403.
  static func authorize(_ exchange: inout RequestState, _ serving: ServerContext) throws(APIStatus)
  {
    guard let user = exchange.user else { preconditionFailure("the request is authenticated") }
    let info = exchange.info
    if !user.isMaster, !openPaths.contains(info.target.path) {
      try requirePermission(
        user, may: attributes(of: info), serving, selector: info.target["fieldSelector"])
      try NodeRestriction(user, serving)?.admitRequest(info)
    }
    exchange.isAuthorized = true
  }

  /// Throws 403 unless the action is allowed. `selector` is the field selector of a list or watch.
  static func requirePermission(
    _ user: UserInfo, may attributes: AccessAttributes, _ serving: ServerContext,
    selector: String? = nil
  ) throws(APIStatus) {
    if serving.access.allows(user, attributes) { return }
    guard let node = user.node else { throw forbidden(user, attributes) }
    let authorizer = NodeAuthorizer(node: node, view: serving.view)
    if let reason = authorizer.denialReason(of: attributes, selector: selector) {
      throw forbidden(user, attributes, reason)
    }
  }

  static func attributes(of info: RequestInfo) -> AccessAttributes {
    guard let requested = info.resource else {
      return AccessAttributes(verb: info.verb.rawValue, .path(info.target.path))
    }
    if DeletedPodSearch.handlesResource(requested) {
      return DeletedPodSearch.requiredPermission(in: requested.namespace, name: requested.name)
    }
    var resource = AccessAttributes.ResourceAttributes(
      group: requested.group, plural: requested.plural, subresource: requested.subresource,
      namespace: requested.namespace, name: requested.name)
    // A Namespace object counts as inside itself, so a RoleBinding in the namespace can grant
    // access to it.
    if requested.plural == "namespaces", requested.group.isEmpty {
      resource.namespace = requested.name
    }
    if requested.name.isEmpty, [.list, .watch, .deletecollection].contains(info.verb),
      let selector = info.target["fieldSelector"]
    {
      resource.name = requiredName(in: selector)
    }
    return AccessAttributes(verb: info.verb.rawValue, .resource(resource))
  }

  /// Returns the single name that a field selector requires, so that a rule for that name allows
  /// the list.
  private static func requiredName(in selector: String) -> String {
    for term in selector.split(byte: ",") {
      let sides = term.split(byte: "=", omittingEmptySubsequences: true)
      if sides.count == 2, sides[0] == "metadata.name" { return String(sides[1]) }
    }
    return ""
  }

  /// Returns a 403 with kube-apiserver's message.
  static func forbidden(
    _ user: UserInfo, _ attributes: AccessAttributes, _ reason: String = ""
  ) -> APIStatus {
    let suffix = reason.isEmpty ? "" : ": \(reason)"
    let denial = "User \(GoStringFormatting.quoted(user.name)) cannot \(attributes.verb)"
    switch attributes.target {
    case .path(let path):
      return APIStatus(
        403, "Forbidden", "forbidden: \(denial) path \(GoStringFormatting.quoted(path))\(suffix)",
        APIStatus.Details())
    case .resource(let resource):
      let qualified =
        resource.group.isEmpty ? resource.plural : "\(resource.plural).\(resource.group)"
      let subject =
        resource.name.isEmpty
        ? qualified : "\(qualified) \(GoStringFormatting.quoted(resource.name))"
      let scope =
        resource.namespace.isEmpty
        ? "at the cluster scope"
        : "in the namespace \(GoStringFormatting.quoted(resource.namespace))"
      return APIStatus(
        403, "Forbidden",
        "\(subject) is forbidden: \(denial) resource \(GoStringFormatting.quoted(resource.qualifiedPlural)) "
          + "in API group \(GoStringFormatting.quoted(resource.group)) \(scope)\(suffix)",
        APIStatus.Details(name: resource.name, group: resource.group, kind: resource.plural))
    }
  }
}
