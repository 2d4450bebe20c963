import Base
import Objects
import Registry

/// Whether the user may do it: by RBAC, or because the user is a node.
enum Authorization {
  /// Probes come before there is anything to decide by, and tell no secrets.
  private static let openPaths: Set = ["/healthz", "/livez", "/readyz"]

  /// Marks the exchange as authorized, or throws 403.
  static func verdict(
    _ exchange: inout Exchange, _ serving: Serving
  ) throws(APIStatus) -> Verdict? {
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
    _ user: UserInfo, may attributes: AccessAttributes, _ serving: Serving,
    selector: String? = nil
  ) throws(APIStatus) {
    if serving.access.reason(user, may: attributes) != nil { return }
    guard let node = user.node else { throw forbidden(user, attributes) }
    let authorizer = NodeAuthorizer(node: node, view: serving.view)
    if let reason = authorizer.refusal(of: attributes, selector: selector) {
      throw forbidden(user, attributes, reason)
    }
  }

  /// What a request is, for who decides about it.
  static func attributes(of info: RequestInfo) -> AccessAttributes {
    guard let asked = info.resource else {
      return AccessAttributes(verb: info.verb.rawValue, .path(info.target.path))
    }
    if GonePodSearch.serves(asked) {
      return GonePodSearch.right(in: asked.namespace, name: asked.name)
    }
    var resource = AccessAttributes.Resource(
      group: asked.group, plural: asked.plural, subresource: asked.subresource,
      namespace: asked.namespace, name: asked.name)
    // Who may read a namespace's content by its name may be told in the namespace itself.
    if asked.plural == "namespaces", asked.group.isEmpty { resource.namespace = asked.name }
    if asked.name.isEmpty, [.list, .watch, .deletecollection].contains(info.verb),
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
    let why = reason.isEmpty ? "" : ": \(reason)"
    let who = "User \(GoText.quoted(user.name)) cannot \(attributes.verb)"
    switch attributes.target {
    case .path(let path):
      return APIStatus(
        403, "Forbidden", "forbidden: \(who) path \(GoText.quoted(path))\(why)",
        APIStatus.Details())
    case .resource(let resource):
      let qualified =
        resource.group.isEmpty ? resource.plural : "\(resource.plural).\(resource.group)"
      let what = resource.name.isEmpty ? qualified : "\(qualified) \(GoText.quoted(resource.name))"
      let place =
        resource.namespace.isEmpty
        ? "at the cluster scope" : "in the namespace \(GoText.quoted(resource.namespace))"
      return APIStatus(
        403, "Forbidden",
        "\(what) is forbidden: \(who) resource \(GoText.quoted(resource.qualifiedPlural)) "
          + "in API group \(GoText.quoted(resource.group)) \(place)\(why)",
        APIStatus.Details(name: resource.name, group: resource.group, kind: resource.plural))
    }
  }
}
