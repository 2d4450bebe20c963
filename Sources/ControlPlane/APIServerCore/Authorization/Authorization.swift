import Base
import Objects
import Registry

/// Whether the user may do it: by RBAC, or because the user is a node.
enum Authorization {
  /// Probes come before there is anything to decide by, and tell no secrets.
  private static let openPaths: Set = ["/healthz", "/livez", "/readyz"]

  /// Marks the exchange as authorized, or throws 403.
  static func verdict(
    _ exchange: inout Exchange, _ serving: ServerContext
  ) throws(APIStatus) -> HandlerAction? {
    guard let user = exchange.user else { preconditionFailure("who asks is known by now") }
    if user.isMaster || openPaths.contains(exchange.info.target.path) {
      exchange.isAuthorized = true
      return nil
    }
    let attributes = attributes(of: exchange.info)
    try check(user, may: attributes, serving, selector: exchange.info.target["fieldSelector"])
    try NodeRestriction(user, serving)?.check(exchange.info)
    exchange.isAuthorized = true
    return nil
  }

  /// Throws 403. `selector`: a list's or a watch's for fields.
  static func check(
    _ user: UserInfo, may attributes: AccessAttributes, _ serving: ServerContext,
    selector: String? = nil
  ) throws(APIStatus) {
    if serving.access.reason(user, may: attributes) != nil { return }
    guard let node = user.node else { throw forbidden(user, attributes) }
    let authorizer = NodeAuthorizer(node: node, view: serving.view)
    if let reason = authorizer.denialReason(of: attributes, selector: selector) {
      throw forbidden(user, attributes, reason)
    }
  }

  /// What a request is, for who decides about it.
  static func attributes(of info: RequestInfo) -> AccessAttributes {
    guard let requested = info.resource else {
      return AccessAttributes(verb: info.verb.rawValue, .path(info.target.path))
    }
    if DeletedPodSearch.serves(requested) {
      return DeletedPodSearch.requiredPermission(in: requested.namespace, name: requested.name)
    }
    var resource = AccessAttributes.Resource(
      group: requested.group, plural: requested.plural, subresource: requested.subresource,
      namespace: requested.namespace, name: requested.name)
    // Who may read a namespace's content by its name may be told in the namespace itself.
    if requested.plural == "namespaces", requested.group.isEmpty {
      resource.namespace = requested.name
    }
    if requested.name.isEmpty, [.list, .watch, .deletecollection].contains(info.verb),
      let selector = info.target["fieldSelector"]
    {
      resource.name = name(in: selector)
    }
    return AccessAttributes(verb: info.verb.rawValue, .resource(resource))
  }

  /// The one name that a list is of, so that a rule which names it allows the list.
  private static func name(in selector: String) -> String {
    for term in selector.split(byte: ",") {
      let sides = term.split(byte: "=", omittingEmptySubsequences: true)
      if sides.count == 2, sides[0] == "metadata.name" { return String(sides[1]) }
    }
    return ""
  }

  /// 403, as kube-apiserver words it.
  static func forbidden(
    _ user: UserInfo, _ attributes: AccessAttributes, _ reason: String = ""
  ) -> APIStatus {
    let suffix = reason.isEmpty ? "" : ": \(reason)"
    let denial = "User \(GoText.quoted(user.name)) cannot \(attributes.verb)"
    switch attributes.target {
    case .path(let path):
      return APIStatus(
        403, "Forbidden", "forbidden: \(denial) path \(GoText.quoted(path))\(suffix)",
        APIStatus.Details())
    case .resource(let resource):
      let qualified =
        resource.group.isEmpty ? resource.plural : "\(resource.plural).\(resource.group)"
      let subject =
        resource.name.isEmpty ? qualified : "\(qualified) \(GoText.quoted(resource.name))"
      let scope =
        resource.namespace.isEmpty
        ? "at the cluster scope" : "in the namespace \(GoText.quoted(resource.namespace))"
      return APIStatus(
        403, "Forbidden",
        "\(subject) is forbidden: \(denial) resource \(GoText.quoted(resource.qualifiedPlural)) "
          + "in API group \(GoText.quoted(resource.group)) \(scope)\(suffix)",
        APIStatus.Details(name: resource.name, group: resource.group, kind: resource.plural))
    }
  }
}
