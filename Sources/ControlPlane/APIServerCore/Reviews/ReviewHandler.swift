import Base
import HTTP
import JSON
import Objects
import ReconcilerKit

/// Handles the request-only objects that are never stored: identity reviews, access reviews and
/// tokens.
///
/// A POST returns the object with its status. A denial is never based on a cache that is older than
/// the request.
enum ReviewHandler {
  /// Returns nil for any other path.
  static func handleRequest(
    _ exchange: inout RequestState, _ serving: ServerContext, _ context: inout PlanContext
  ) throws(APIStatus) -> HandlerAction? {
    guard let requested = exchange.info.resource, let review = ReviewType(requested) else {
      return nil
    }
    guard exchange.info.verb == .create else { throw .methodNotAllowed }
    guard let user = exchange.user else { preconditionFailure("the request is authenticated") }
    // Choose the format first, so that no work is done for a response that the client cannot
    // accept.
    exchange.representation = try ResponseFormat(exchange, of: .document)
    let options = try WriteOptions(exchange)
    let reader = RequestBodyDecoder(kind: review.kind, validation: options.fieldValidation)
    let decoded = try reader.decode(exchange.request)
    exchange.warnings = decoded.warnings
    var object = decoded.object
    switch review {
    case .selfAccess:
      return try AccessReviewHandler.handleReview(object, review, of: user, exchange, serving)
    case .access, .localAccess:
      return try AccessReviewHandler.handleReview(object, review, of: nil, exchange, serving)
    case .selfRules: return try RulesReview.handleReview(&object, of: user, exchange, serving)
    case .selfUser:
      object["status"] = ["userInfo": user.json]
      return try respond(object, exchange)
    case .token: return try TokenReview.handleReview(&object, exchange, serving)
    case .tokenRequest:
      return try TokenRequestHandler.handleRequest(.init(object), exchange, serving, &context)
    }
  }

  /// Returns the object with status 201, in the format that the client accepts and without a
  /// resourceVersion.
  static func respond(_ object: JSONObject, _ exchange: RequestState) throws(APIStatus)
    -> HandlerAction
  {
    guard let representation = exchange.representation else {
      preconditionFailure("the representation is set before it is read")
    }
    var object = object
    object.metadata.resourceVersion = ""
    if case .partial(let version) = representation.form {
      object = JSONObject([
        .init(name: "kind", value: "PartialObjectMetadata"),
        .init(name: "apiVersion", value: .string("meta.k8s.io/\(version)")),
        .init(name: "metadata", value: object.metadata.value),
      ])
    }
    return .respond(representation.response(.created, document: object))
  }

}

/// The type of a review request.
enum ReviewType: Hashable, Sendable {
  case access
  case localAccess
  case selfAccess
  case selfRules
  case selfUser
  case token
  case tokenRequest

  init?(_ requested: RequestInfo.ResourceRequest) {
    // Every request passes through here, so this cheap test excludes most of them.
    guard requested.subresource == "token" || requested.group.hasSuffix("tion.k8s.io") else {
      return nil
    }
    switch (requested.group, requested.version, requested.plural) {
    case ("authorization.k8s.io", "v1", "subjectaccessreviews"): self = .access
    case ("authorization.k8s.io", "v1", "localsubjectaccessreviews"): self = .localAccess
    case ("authorization.k8s.io", "v1", "selfsubjectaccessreviews"): self = .selfAccess
    case ("authorization.k8s.io", "v1", "selfsubjectrulesreviews"): self = .selfRules
    case ("authentication.k8s.io", "v1", "selfsubjectreviews"): self = .selfUser
    case ("authentication.k8s.io", "v1", "tokenreviews"): self = .token
    case ("", "v1", "serviceaccounts")
    where requested.subresource == "token" && !requested.namespace.isEmpty:
      self = .tokenRequest
      return
    default: return nil
    }
    let isNamespaced = self == .localAccess
    guard requested.name.isEmpty, requested.namespace.isEmpty != isNamespaced else { return nil }
  }

  /// The kind in request bodies.
  var kind: Kind {
    let (group, name) =
      switch self {
      case .access: ("authorization.k8s.io", "SubjectAccessReview")
      case .localAccess: ("authorization.k8s.io", "LocalSubjectAccessReview")
      case .selfAccess: ("authorization.k8s.io", "SelfSubjectAccessReview")
      case .selfRules: ("authorization.k8s.io", "SelfSubjectRulesReview")
      case .selfUser: ("authentication.k8s.io", "SelfSubjectReview")
      case .token: ("authentication.k8s.io", "TokenReview")
      case .tokenRequest: ("authentication.k8s.io", "TokenRequest")
      }
    return Kind(
      group: group, version: "v1", name: name, plural: name.lowercased() + "s",
      isNamespaced: self == .localAccess || self == .tokenRequest)
  }
}

extension UserInfo {
  /// The user as authentication/v1 UserInfo, without empty fields.
  var json: JSONValue {
    var object = JSONObject()
    if !name.isEmpty { object["username"] = .string(name) }
    if !uid.isEmpty { object["uid"] = .string(uid) }
    if !groups.isEmpty { object["groups"] = .strings(groups) }
    if !extra.isEmpty {
      object["extra"] = .object(
        JSONObject(extra.map { .init(name: $0.name, value: .strings($0.values)) }))
    }
    return .object(object)
  }
}
