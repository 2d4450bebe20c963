import Base
import JSON
import Objects
import ReconcilerKit
import Registry

/// Handles SubjectAccessReview and its variants (authorization/v1).
enum AccessReviewHandler {
  /// The spec of a self review has a subset of these fields.
  private typealias Spec = AuthorizationV1.SubjectAccessReviewSpec

  /// `user` is the requester for a self review, or nil if the spec names the subject.
  static func handleReview(
    _ object: JSONObject, _ review: ReviewType, of user: UserInfo?, _ exchange: RequestState,
    _ serving: ServerContext
  ) throws(APIStatus) -> HandlerAction {
    var document = AuthorizationV1.SubjectAccessReview(object)
    let spec = document.spec
    var errors = attributeErrors(spec)
    if user == nil { errors += subjectErrors(spec) }
    if review == .localAccess {
      try checkNamespace(object, exchange)
      errors += localReviewErrors(spec, exchange.info.resource?.namespace ?? "")
    }
    guard errors.isEmpty else { throw APIStatus(.invalid(review.kind, name: "", errors)) }
    let reason = allowReason(user ?? subject(spec), may: attributes(spec), serving)
    guard reason != nil || exchange.isFresh else { return .refresh }
    document.status = .init { ($0.allowed, $0.reason) = (reason != nil, reason ?? "") }
    return try ReviewHandler.respond(document.json, exchange)
  }

  /// Returns why the action is allowed, which may be empty, or nil if it is not allowed.
  private static func allowReason(
    _ user: UserInfo, may attributes: AccessAttributes, _ serving: ServerContext
  ) -> String? {
    if let reason = serving.access.allowReason(user, may: attributes) { return reason }
    guard let node = user.node else { return nil }
    let authorizer = NodeAuthorizer(node: node, view: serving.view)
    return authorizer.denialReason(of: attributes, selector: nil) == nil ? "" : nil
  }

  private static func attributes(_ spec: Spec) -> AccessAttributes {
    if let path = spec.nonResourceAttributes {
      return AccessAttributes(verb: path.verb, .path(path.path))
    }
    let requested = spec.resourceAttributes ?? .empty
    let resource = AccessAttributes.ResourceAttributes(
      group: requested.group, plural: requested.resource, subresource: requested.subresource,
      namespace: requested.namespace, name: requested.name)
    return AccessAttributes(verb: requested.verb, .resource(resource))
  }

  private static func subject(_ spec: Spec) -> UserInfo {
    let extra = (spec.extra?.members ?? []).map {
      UserInfo.Extra(name: $0.name, values: ($0.value.array ?? []).compactMap(\.string))
    }
    return UserInfo(
      name: spec.user, uid: spec.uid, groups: spec.groups,
      extra: extra.sorted { $0.name.utf8.lexicographicallyPrecedes($1.name.utf8) })
  }

  // MARK: - Validation (apis/authorization/validation)

  private static func attributeErrors(_ spec: Spec) -> [FieldError] {
    switch (spec.resourceAttributes, spec.nonResourceAttributes) {
    case (nil, nil):
      return [
        FieldError(
          path: "spec.resourceAttributes", type: .invalid, value: #""null""#,
          detail: "exactly one of nonResourceAttributes or resourceAttributes must be specified")
      ]
    case (_?, let path?):
      return [
        FieldError(
          path: "spec.nonResourceAttributes", type: .invalid, value: path.value.text(),
          detail: "cannot be specified in combination with resourceAttributes")
      ]
    case (_?, nil), (nil, _?): return []
    }
  }

  private static func subjectErrors(_ spec: Spec) -> [FieldError] {
    guard spec.user.isEmpty, spec.groups.isEmpty else { return [] }
    return [
      FieldError(
        path: "spec.user", type: .invalid, value: #""""#,
        detail: "at least one of user or group must be specified")
    ]
  }

  private static func localReviewErrors(_ spec: Spec, _ namespace: String) -> [FieldError] {
    if let path = spec.nonResourceAttributes {
      return [
        FieldError(
          path: "spec.nonResourceAttributes", type: .invalid, value: path.value.text(),
          detail: "disallowed on this kind of request")
      ]
    }
    guard let specified = spec.resourceAttributes?.namespace, specified != namespace else {
      return []
    }
    return [
      FieldError(
        path: "spec.resourceAttributes.namespace", type: .invalid,
        value: GoStringFormatting.quoted(specified), detail: "must match metadata.namespace")
    ]
  }

  private static func checkNamespace(
    _ object: JSONObject, _ exchange: RequestState
  ) throws(APIStatus) {
    let specified = object.metadata.namespace
    guard !specified.isEmpty, specified != exchange.info.resource?.namespace else { return }
    throw .badRequest(
      "namespace does not match: must be equal to the namespace of the request")
  }
}

/// Lists the actions that a user may perform in a namespace (authorization/v1
/// SelfSubjectRulesReview).
enum RulesReview {
  static func handleReview(
    _ object: inout JSONObject, of user: UserInfo, _ exchange: RequestState,
    _ serving: ServerContext
  ) throws(APIStatus) -> HandlerAction {
    let namespace = object["spec"]?["namespace"]?.string ?? ""
    guard !namespace.isEmpty else { throw .badRequest("no namespace on request") }
    guard exchange.isFresh else { return .refresh }
    var resources: [JSONValue] = []
    var paths: [JSONValue] = []
    for rule in serving.access.rules(of: user, in: namespace) {
      if !rule.resources.isEmpty {
        var rule = rule
        rule.paths = []
        resources.append(rule.json)
      }
      if !rule.paths.isEmpty { paths.append(PolicyRule(verbs: rule.verbs, paths: rule.paths).json) }
    }
    // A node's permissions depend on its pods, so no list of rules describes them.
    let isNode = user.node != nil
    var status = JSONObject([
      .init(name: "resourceRules", value: .array(resources)),
      .init(name: "nonResourceRules", value: .array(paths)),
      .init(name: "incomplete", value: .bool(isNode)),
    ])
    if isNode {
      status["evaluationError"] = "node authorizer does not support user rule resolution"
    }
    object["status"] = .object(status)
    return try ReviewHandler.respond(object, exchange)
  }
}

/// Validates a token and returns its user (authentication/v1 TokenReview).
enum TokenReview {
  static func handleReview(
    _ object: inout JSONObject, _ exchange: RequestState, _ serving: ServerContext
  ) throws(APIStatus) -> HandlerAction {
    let token = object["spec"]?["token"]?.string ?? ""
    guard !token.isEmpty else {
      throw .badRequest("token is required for TokenReview in authentication")
    }
    let specified = (object["spec"]?["audiences"]?.array ?? []).compactMap(\.string)
    let audiences = specified.isEmpty ? serving.settings.audiences : specified
    switch TokenAuthentication.authenticate(token, audiences, exchange, serving) {
    case .verdict(let verdict): return verdict
    case .rejected(let reason):
      let error = reason.map { "[invalid bearer token, \($0)]" } ?? "invalid bearer token"
      object["status"] = ["user": [:], "error": .string(error)]
    case .user(let user, let audiences):
      object["status"] = [
        "authenticated": true, "user": user.json, "audiences": .strings(audiences),
      ]
    }
    return try ReviewHandler.respond(object, exchange)
  }
}
