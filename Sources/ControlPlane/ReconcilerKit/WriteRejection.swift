public import Objects

/// The reason why the registry rejects a write, with Kubernetes' status reasons and messages.
public indirect enum WriteRejection: Error, Hashable, Sendable {
  /// 422 Invalid
  case invalid(Kind, name: String, [FieldError])
  /// 400 BadRequest
  case badRequest(String)
  /// 403 Forbidden
  case forbidden(Kind, name: String, reason: String)
  /// 403 Forbidden: objects cannot be created in a terminating namespace.
  case namespaceTerminating(Kind, name: String, namespace: String)
  /// 404 NotFound
  case notFound(Kind, name: String)
  /// 409 AlreadyExists
  case alreadyExists(Kind, name: String)
  /// 409 AlreadyExists: the object with this name is being deleted.
  case beingDeleted(Kind, name: String)
  /// 409 Conflict
  case conflict(Kind, name: String, reason: String)
  /// 500 without a reason, for cases in which Kubernetes' registry returns a plain error.
  case failed(String)
  /// A webhook or policy denied the write, with its own status code.
  case denied(AdmissionDenial)
  /// The decision requires the responses to these calls. Only occurs in an API server.
  case awaitsWebhooks([WebhookCall])
  /// The decision requires this object to be converted. Only occurs in an API server.
  case awaitsConversion(ConversionCall)
  /// Only an API server can evaluate the webhook or policy that the string describes.
  case needsAPIServer(for: String)
}

extension WriteRejection {
  public static let modifiedMessage = """
    the object has been modified; please apply your changes to the latest version and try again
    """

  /// The HTTP status code, as kube-apiserver returns it.
  public var code: Int {
    switch self {
    case .invalid: 422
    case .badRequest: 400
    case .forbidden, .namespaceTerminating: 403
    case .notFound: 404
    case .alreadyExists, .beingDeleted, .conflict: 409
    case .failed, .awaitsWebhooks, .awaitsConversion, .needsAPIServer: 500
    case .denied(let denial): denial.code
    }
  }

  /// The meta/v1 StatusReason.
  public var reason: String {
    switch self {
    case .invalid: "Invalid"
    case .badRequest: "BadRequest"
    case .forbidden, .namespaceTerminating: "Forbidden"
    case .notFound: "NotFound"
    case .alreadyExists, .beingDeleted: "AlreadyExists"
    case .conflict: "Conflict"
    case .failed: ""
    case .awaitsWebhooks, .awaitsConversion, .needsAPIServer: "InternalError"
    case .denied(let denial): denial.reason
    }
  }

  /// The message in kube-apiserver's format: `Deployment.apps "web" is invalid: spec.replicas:
  /// ...`.
  public var message: String {
    switch self {
    case .invalid(let kind, let name, let errors):
      "\(Self.objectDescription(kind, name, as: kind.name)) is invalid: \(Self.aggregateMessage(errors))"
    case .badRequest(let text), .failed(let text): text
    case .denied(let denial): denial.message
    case .awaitsWebhooks(let calls):
      "no response yet from \(calls.map(\.invocation.webhook).joined(separator: ", "))"
    case .awaitsConversion(let call): "not yet converted to \(call.version.apiVersion)"
    case .needsAPIServer(let subject): "only an API server can evaluate \(subject)"
    case .forbidden(let kind, let name, let reason):
      "\(Self.objectDescription(kind, name)) is forbidden: \(reason)"
    case .namespaceTerminating(let kind, let name, let namespace):
      "\(Self.objectDescription(kind, name)) is forbidden: unable to create new content in "
        + "namespace \(namespace) because it is being terminated"
    case .notFound(let kind, let name): "\(Self.objectDescription(kind, name)) not found"
    case .alreadyExists(let kind, let name): "\(Self.objectDescription(kind, name)) already exists"
    case .beingDeleted(let kind, let name):
      "object is being deleted: \(Self.objectDescription(kind, name)) already exists"
    case .conflict(let kind, let name, let reason):
      "Operation cannot be fulfilled on \(Self.objectDescription(kind, name)): \(reason)"
    }
  }

  /// Returns text such as `deployments.apps "web"`. `type` replaces the plural resource name.
  private static func objectDescription(_ kind: Kind, _ name: String, as type: String? = nil)
    -> String
  {
    "\(type ?? kind.plural)\(kind.group.isEmpty ? "" : ".\(kind.group)") \"\(name)\""
  }

  /// Joins the distinct errors, in brackets if there are several (field.ErrorList.ToAggregate).
  private static func aggregateMessage(_ errors: [FieldError]) -> String {
    var seen: Set<String> = []
    let texts = errors.map(\.description).filter { seen.insert($0).inserted }
    return texts.count == 1 ? texts[0] : "[\(texts.joined(separator: ", "))]"
  }
}

extension WriteRejection: CustomStringConvertible {
  public var description: String { message }
}
